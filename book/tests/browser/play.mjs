// Playing by hand in the built book. `lab.test.mjs` runs these tests with its own.

import assert from "node:assert/strict";
import fs from "node:fs";
import path from "node:path";
import { describe, test } from "node:test";

import { DESKTOP, Lab, OUTPUT, PHONE, ROOT, seedbed, withPage } from "./harness.mjs";

// The first lab of this page is the lesson `ddia/5-3`, and the second is the challenge `own-write`.
const PAGE = "replication-lag/reading-your-own-writes.html";
const TARGET_PIXELS_MIN = 40;

/** Calls `body` with the first lab of `PAGE`, opened at a link. */
function withLink(options, query, body) {
    return withPage(options, async (page) => {
        await page.goto(`${PAGE}#lab-1?${query}`);
        await body(await Lab.on(page), page);
    });
}

/** The values of a parameter in the address bar. */
async function inAddress(page, name) {
    return new URLSearchParams((await page.evaluate(() => location.hash)).split("?")[1]).getAll(name);
}

/** The two lines that win the challenge `own-write`. */
function solutionOfOwnWrite() {
    const file = fs.readFileSync(path.join(ROOT, "scenarios/play/challenges/own-write.toml"), "utf8");
    const [, attack, defence] = file.match(/^moves = "(.+)"$[^]*^set = \["(.+)"\]$/m);
    return { attack, defence: `set ${defence}` };
}

/** Fails if a visible control is too small for a finger, or the page scrolls sideways. */
async function assertFitsFingers(lab) {
    const small = await lab.figure.locator(":is(button, input, select, summary):visible").evaluateAll((controls, pixels) => controls
        .filter((control) => Math.min(control.offsetWidth, control.offsetHeight) < pixels)
        .map((control) => control.outerHTML), TARGET_PIXELS_MIN);
    assert.deepEqual(small, []);
    assert.equal(await lab.page.evaluate(() => document.documentElement.scrollWidth), PHONE.viewport.width);
}

export const playTests = () => describe("playing in the page", () => {
    test("keeps the commands of every lab through a reload and a visit to another page", () => withPage(DESKTOP, async (page) => {
        await page.goto(PAGE);
        const lesson = await Lab.on(page);
        await lesson.button("play from here").click();
        await lesson.press(..."put x 1", "Enter");
        await lesson.settled();
        await lesson.link();
        await lesson.enter("crash leader");
        assert.doesNotMatch(await lesson.text(".lab-status"), /The link is/);
        assert.deepEqual(await inAddress(page, "do"), ["put x 1", "crash leader"]);
        const challenge = await Lab.on(page, 1);
        await challenge.enter("put x 7");
        const screens = [await lesson.text(), await challenge.text()];
        for (const leaveAndReturn of [() => page.reload(), () => page.goto("lab.html").then(() => page.goBack())]) {
            await leaveAndReturn();
            for (const index of [1, 0]) assert.equal(await (await Lab.on(page, index)).text(), screens[index]);
        }
        await lesson.expand();
        await lesson.button("Reset").click();
        await page.reload();
        assert.equal(await (await Lab.on(page, 1)).text(), screens[1]);
        assert.doesNotMatch(await (await Lab.on(page)).text(), /crash leader/);
    }));

    test("replays the commands with another seed and setting", () => withLink(DESKTOP, "scenario=play/single-leader&do=put+x+1", async (lab, page) => {
        await lab.expand();
        await lab.button("Settings").click();
        await lab.figure.locator("[name=seed]").fill("5");
        await lab.figure.locator("[name=set]").fill("acknowledgement=all");
        await lab.button("Apply").click();
        await page.waitForURL(/seed=5/);
        assert.deepEqual(await inAddress(page, "do"), ["put x 1"]);
        assert.deepEqual(await inAddress(page, "set"), ["acknowledgement=all"]);
    }));

    test("downloads a saved run, but never for a link", () => withLink(DESKTOP, "scenario=play/single-leader&do=put+x+1", async (lab, page) => {
        const downloads = [];
        page.on("download", (download) => downloads.push(download));
        const [download] = await Promise.all([page.waitForEvent("download"), lab.enter("get x at c; save stale.toml")]);
        const file = path.join(OUTPUT, download.suggestedFilename());
        await download.saveAs(file);
        assert.equal(path.basename(file), "stale.toml");
        assert.match(seedbed("run", file), /stale/i);
        await page.goto(`${PAGE}#lab-1?scenario=play/single-leader&do=put+x+2;+save+a.toml`);
        await lab.figure.getByText("a link cannot save a file").waitFor();
        assert.equal(downloads.length, 1);
    }));

    test("shows the progress of an attack, and stops it", () => withLink(DESKTOP, "scenario=play/chain&do=put+x+1", async (lab, page) => {
        for (const stop of [() => lab.button("stop").click(), () => lab.press("Escape")]) {
            await lab.field.fill("attack");
            await lab.press("Enter");
            await lab.shows("Esc stops");
            await stop();
            await lab.shows("Stopped.");
            assert.deepEqual(await inAddress(page, "do"), ["put x 1"]);
        }
    }));

    for (const isBlocked of [false, true]) {
        test(`remembers a won challenge in another module${isBlocked ? " without storage" : " and after a reload"}`, () => withPage({ ...DESKTOP }, async (page) => {
            await page.addInitScript((blocks) => {
                if (blocks) Object.defineProperty(window, "localStorage", { get: () => { throw new Error("blocked"); } });
                else localStorage["seedbed-achievements"] ??= '{"done": [7], "won": {"own-write": "x"}}';
            }, isBlocked);
            await page.goto(`${PAGE}#lab-1?scenario=challenge/own-write`);
            const lab = await Lab.on(page);
            const { attack, defence } = solutionOfOwnWrite();
            for (const line of [attack, defence]) await lab.enter(line);
            await lab.button("next challenge").click();
            await page.waitForURL(/challenge\/(?!own-write)/);
            await page.goto(`${PAGE}#lab-1?scenario=play/leaderless`);
            if (!isBlocked) await page.reload();
            await lab.shows("no leader");
            await lab.expand();
            await lab.button("Catalog").click();
            await lab.shows(/ 1 of \d+ won/);
        }));
    }

    test("leads from an answer to its exercise and the next lesson, and back", () => withPage(PHONE, async (page) => {
        await page.goto(PAGE);
        const lab = await Lab.on(page);
        await assertFitsFingers(lab);
        assert(await lab.button("why").isDisabled() && await lab.button("suggestion").isDisabled());
        await lab.figure.screenshot({ path: path.join(OUTPUT, "phone-question.png") });
        const answer = lab.figure.locator("[data-row=answers] button").first();
        const says = await answer.textContent();
        await answer.tap();
        await lab.button(`You chose: ${says}`).waitFor();
        while (!await lab.button("next lesson").isVisible()) await lab.tap("next");
        await lab.figure.screenshot({ path: path.join(OUTPUT, "phone-answer.png") });
        await lab.tap("next lesson");
        assert.match(await lab.text(), /ddia\/5-4/);
        await page.goBack();
        await lab.shows("ddia/5-3");
        await lab.settled();
        while (!await lab.button("exercise 18").isVisible()) await lab.tap("next");
        await lab.button("exercise 18").tap();
        await page.waitForURL(/#exercises$/);
        assert(await page.getByText("Exercise 18:").isVisible());
    }));

    test("is played by tapping alone, from the first screen", () => withLink(PHONE, "scenario=play/lsm", async (lab, page) => {
        await lab.expand();
        await lab.tap("Catalog");
        await assertFitsFingers(lab);
        await lab.figure.screenshot({ path: path.join(OUTPUT, "phone-first-screen.png") });
        await lab.tap("Play: single leader", "other…", "put", "x", "1");
        assert.equal((await lab.field.inputValue()).trim(), "put x 1");
        await lab.tap("Enter", "[2] a → c", "hold 2", "next event", "a ⇄ b", "cut a | b", "c");
        await assertFitsFingers(lab);
        await page.screenshot({ path: path.join(OUTPUT, "phone-play.png") });
        await lab.tap("get x at c");
        assert.match(await lab.text(), /stale/);
        await lab.tap("undo");
        assert.equal(await lab.field.inputValue(), "get x at c");
        assert.equal((await inAddress(page, "do")).at(-1), "cut a | b");
    }));

    test("keeps the field and the prompt the same, also after a mistake", () => withPage(PHONE, async (page) => {
        await page.goto("storage/b-tree.html");
        const lab = await Lab.on(page);
        await lab.tap("next", "type commands");
        await lab.field.pressSequentially("fil <b>3");
        await lab.tap("Enter");
        assert.equal(await lab.field.inputValue(), "fil <b>3");
        assert.match(await lab.text(), /> fil <b>3_/);
        await lab.enter("fill 3");
        assert.equal(await lab.field.inputValue(), "");
        assert.deepEqual(await inAddress(page, "do"), ["fill 3"]);
        await page.screenshot({ path: path.join(OUTPUT, "phone-prompt.png") });
    }));

    test("leaves the wheel to the page in a lesson and on the play screen", () => withLink(DESKTOP, "scenario=ddia/5-3&at_ms=0", async (lab, page) => {
        for (const label of ["next", "play from here"]) {
            await lab.button(label).click();
            await lab.settled();
            await lab.display.hover();
            const before = await page.evaluate(() => scrollY);
            await page.mouse.wheel(0, 100);
            await page.waitForFunction((top) => scrollY > top, before);
        }
    }));

    test("tries again after a failed download", () => withPage(PHONE, async (page) => {
        await page.route("**/modules/*.js", (route) => route.abort());
        await page.goto(`${PAGE}#lab-1?scenario=play/single-leader&do=put+x+41`);
        const lab = await Lab.on(page);
        await assertFitsFingers(lab);
        await page.unrouteAll();
        await lab.button("Try again").tap();
        await lab.shows("put x 41");
    }));
});
