// Serves the built book on localhost and opens its pages in headless Chromium.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import path from "node:path";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
export const SITE = path.join(ROOT, "target/book");
export const OUTPUT = path.join(ROOT, "target/book-test");
export const DESKTOP = { viewport: { width: 1280, height: 900 } };
export const PHONE = { viewport: { width: 390, height: 740 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };

const CONTENT_TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml" };
const { chromium } = createRequire(path.join(ROOT, "target/book-tools/"))("playwright-core");

function findChromium() {
    const found = process.env.CHROMIUM ?? ["chromium", "chromium-browser", "google-chrome"]
        .flatMap((name) => process.env.PATH.split(path.delimiter).map((folder) => path.join(folder, name)))
        .find((file) => fs.existsSync(file));
    assert(found, "Chromium is not on the PATH: install it, or set CHROMIUM to its file");
    return found;
}

// The book is served below a prefix, so an absolute path in a page fails.
const server = createServer((request, response) => {
    const { pathname } = new URL(request.url, "http://localhost");
    if (!pathname.startsWith("/book/")) return response.writeHead(404).end();
    fs.readFile(path.join(SITE, pathname.slice("/book/".length)), (error, content) => {
        const type = CONTENT_TYPES[path.extname(pathname)] ?? "application/octet-stream";
        response.writeHead(error ? 404 : 200, { "content-type": type, "cache-control": "max-age=600" }).end(content);
    });
});
await once(server.listen(0, "127.0.0.1"), "listening");
fs.mkdirSync(OUTPUT, { recursive: true });

const browser = await chromium.launch({
    executablePath: findChromium(),
    // Chromium refuses to start with its sandbox as root. Everyone else keeps it.
    chromiumSandbox: process.getuid?.() !== 0,
    args: ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
});

export async function shutDown() {
    await browser.close();
    server.close();
}

// A new profile costs more than most tests, so tests that pass the same options object share one tab.
const tabs = new Map();

/** Calls `body` with a blank page. An uncaught error in the page fails the test. */
export async function withPage(options, body) {
    const baseURL = `http://127.0.0.1:${server.address().port}/book/`;
    if (!tabs.has(options)) tabs.set(options, await browser.newPage({ baseURL, ...options }));
    const page = tabs.get(options);
    const errors = [];
    page.on("pageerror", (error) => errors.push(error));
    page.setDefaultTimeout(60_000);
    try {
        await body(page);
        assert.deepEqual(errors, []);
    } finally {
        await page.unrouteAll();
        await page.goto("about:blank");
        if (options.viewport) await page.setViewportSize(options.viewport);
    }
}

/** The output of the native program. */
export function seedbed(...args) {
    return execFileSync(path.join(ROOT, "target/debug/seedbed"), args, { encoding: "utf8" });
}

/** A lab in a page, as a reader uses it. */
export class Lab {
    /** Scrolls to a lab and waits until it has started or fallen back to its picture. */
    static async on(page, index = 0) {
        const figure = page.locator("figure.lab").nth(index);
        await figure.evaluate((element) => element.scrollIntoView());
        const lab = Object.assign(new Lab(), { page, figure, display: figure.locator(".lab-screen"), field: figure.locator(".lab-prompt input") });
        await lab.idle();
        return lab;
    }

    async idle() {
        const isIdle = (figure) => figure.ariaBusy === "false" && figure.dataset.state !== "starting";
        await this.page.waitForFunction(isIdle, await this.figure.elementHandle());
    }

    /** Waits until a command has been carried out, and its picture has stopped moving. */
    async settled() {
        await this.idle();
        const isStill = (figure) => figure.ariaBusy === "false" && figure.dataset.playing === "false";
        await this.page.waitForFunction(isStill, await this.figure.elementHandle());
    }

    shows(hasText) {
        return this.figure.locator(".lab-text", { hasText }).waitFor({ state: "attached" });
    }

    /** Enters a line in the text field. */
    async enter(line) {
        await this.field.fill(line);
        await this.field.press("Enter");
        await this.settled();
    }

    async tap(...labels) {
        for (const label of labels) {
            await this.button(label).first().tap();
            await this.settled();
        }
    }

    async text(selector = ".lab-text") {
        await this.idle();
        return this.figure.locator(selector).textContent();
    }

    async digest() {
        await this.idle();
        return this.figure.getAttribute("data-digest");
    }

    async press(...keys) {
        for (const key of keys) await this.page.keyboard.press(key);
    }

    button(label) {
        return this.figure.locator(`button:text-is("${label}")`);
    }

    /** Shows the controls that are behind "More". */
    async expand() {
        if (!await this.button("Reset").isVisible()) await this.figure.locator("summary").click();
    }

    /** The position in the window where a word is first drawn. */
    async locate(word) {
        await this.idle();
        const box = await this.display.locator(`text:text-is("${word}")`).first().boundingBox();
        return [box.x + box.width / 2, box.y + box.height / 2];
    }

    /** Presses "Copy link" and returns the link. */
    async link() {
        await this.expand();
        await this.button("Copy link").click();
        await this.figure.getByText("The link is in").waitFor();
        await this.idle();
        return this.page.evaluate(() => location.href);
    }
}
