// Turns each recorded picture of the lab (`figure.lab`) into the live lab when it scrolls into view.
//
// The interface is a WebAssembly module; see `src/lib.rs`. This script sends it input and shows the SVG that it returns.
// Each module has the protocols of one part of the book, and a page loads only those that its labs ask for.
// Each lab runs in its own worker, so a long run does not freeze the page and Reset can interrupt it.
(() => {
    "use strict";

    const MODULES_URL = new URL("modules/", document.currentScript.src);
    // The geometry of the SVG, as in `tui/lab/src/picture/svg.rs`.
    const CELL = { width: 8.4, height: 17, margin: 12 };
    // The smallest screen that the interface draws, and the size of the recorded pictures.
    const COLUMNS_MIN = 60;
    const COLUMNS_MAX = 110;
    const ROWS = 34;
    const COLUMN_PIXELS = 7.2;
    const FRAME_MS = 33;
    const WHEEL_PIXELS_PER_LINE = 40;
    const LAB_KEYS = /^(.|Enter|Escape|Tab|Backspace|Arrow\w+|Home|End|PageUp|PageDown)$/u;
    const INSTRUCTIONS = "Click the lab to use its keys; Esc returns them to the page.";
    const ACHIEVEMENTS_KEY = "seedbed-achievements";

    // The rows of buttons are those of `tui/lab/src/web/buttons.rs`.
    const CONTROLS = `
        <pre class="lab-text" aria-label="The screen as text"></pre>
        <div class="lab-buttons" data-row="answers" role="group" aria-label="Answers"></div>
        <form class="lab-prompt" hidden>
            <input name="text" aria-label="Text for the lab's prompt" placeholder="Type here" enterkeyhint="go"
                autocomplete="off" autocapitalize="off" autocorrect="off" spellcheck="false">
            <button>Enter</button>
        </form>
        <div class="lab-buttons" data-row="offers" role="group" aria-label="Commands"></div>
        <div class="lab-buttons" data-row="things" role="group" aria-label="Servers, links and messages"></div>
        <div class="lab-buttons" data-row="main"></div>
        <div class="lab-buttons" data-row="ways"></div>
        <details>
            <summary>More</summary>
            <div class="lab-buttons" data-row="rest"></div>
            <div class="lab-tools">
                <select aria-label="All actions"></select>
                <button name="settings" aria-expanded="false">Settings</button>
                <button name="link">Copy link</button>
                <button name="catalog">Catalog</button>
                <button name="reset">Reset</button>
            </div>
            <form class="lab-settings" hidden>
                <label>Seed <input name="seed" inputmode="numeric" required></label>
                <label>Settings, one <code>PATH=VALUE</code> per line
                    <textarea name="set" rows="3" spellcheck="false" autocapitalize="off"></textarea></label>
                <button>Apply</button>
            </form>
        </details>
        <pre class="lab-error" role="alert"></pre>`;

    // A page that was opened from the disk can't start a worker from a file, so workers are made from functions.
    function workerUrl(main) {
        return URL.createObjectURL(new Blob([`(${main})()`], { type: "text/javascript" }));
    }

    // The worker of one lab. Its first message is the module; every later message gets one reply.
    function labMain() {
        function call(wasm, message) {
            const view = (address, length) => new Uint8Array(wasm.memory.buffer, address >>> 0, length);
            const reply = () => JSON.parse(new TextDecoder().decode(view(wasm.buffer_address(), wasm.buffer_length())));
            const bytes = new TextEncoder().encode(JSON.stringify(message));
            view(wasm.buffer_resize(bytes.length), bytes.length).set(bytes);
            try {
                wasm.respond();
            } catch (trap) {
                // A panic leaves its message behind. Running out of memory does not.
                throw wasm.buffer_length() > 0 ? new Error(reply().error) : trap;
            }
            return reply();
        }

        let instance;
        self.onmessage = async ({ data }) => {
            if (!instance) {
                instance = WebAssembly.instantiate(data).then((result) => result.instance.exports);
                return;
            }
            try {
                self.postMessage(call(await instance, data));
            } catch (error) {
                self.postMessage({ crash: error.message });
            }
        };
    }

    async function decompress(base64) {
        try {
            const text = atob(base64);
            const bytes = new Uint8Array(text.length);
            for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
            const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
            return await new Response(stream).arrayBuffer();
        } catch (cause) {
            throw new Error("its module could not be decompressed", { cause });
        }
    }

    // Each module is loaded once for all labs of the page. A failed load can be tried again.
    const modulePromises = {};
    function loadModule(name) {
        modulePromises[name] ??= new Promise((resolve, reject) => {
            const script = document.createElement("script");
            script.src = new URL(`${name}.js`, MODULES_URL);
            script.onload = () => resolve(decompress(window.seedbedModule));
            script.onerror = () => reject(new Error("its module could not be loaded"));
            document.head.append(script);
        }).catch((error) => {
            delete modulePromises[name];
            throw error;
        });
        return modulePromises[name];
    }

    // A worker with one instance of the module. Replies arrive in the order of the calls.
    class LabWorker {
        static url = workerUrl(labMain);
        pending = [];

        constructor(module) {
            this.worker = new Worker(LabWorker.url);
            this.worker.onmessage = ({ data }) => this.pending.shift()?.(data);
            this.worker.onerror = (event) => this.pending.shift()?.({ crash: event.message ?? "the worker did not start" });
            this.worker.postMessage(module);
        }

        call(message) {
            this.worker.postMessage(message);
            return new Promise((resolve) => this.pending.push(resolve));
        }

        stop() {
            this.worker.terminate();
            this.pending = [];
        }
    }

    // What the reader has finished in any lab of the book. If storage is blocked, it lasts as long as the page.
    class Achievements {
        done = new Set();
        won = new Map();

        // Takes only what has the right shape, because anything can be in the storage.
        merge(other) {
            for (const name of other.done) if (typeof name === "string") this.done.add(name);
            for (const [name, moves] of Object.entries(other.won)) {
                if (moves >>> 0 === moves) this.won.set(name, Math.min(moves, this.won.get(name) ?? moves));
            }
        }

        // Adds what a lab or another tab has finished, and stores the result.
        update(more = { done: [], won: {} }) {
            this.merge(more);
            try {
                this.merge(JSON.parse(localStorage.getItem(ACHIEVEMENTS_KEY)));
            } catch {
                // The storage is empty, damaged or blocked.
            }
            try {
                if (this.done.size + this.won.size > 0) localStorage.setItem(ACHIEVEMENTS_KEY, JSON.stringify(this));
            } catch {
                // The storage is full or blocked.
            }
            return this.toJSON();
        }

        toJSON() {
            return { done: [...this.done], won: Object.fromEntries(this.won) };
        }
    }
    const achievements = new Achievements();

    const queryOf = (link) => String(new URLSearchParams(link)).replaceAll("%2F", "/");
    const scenarioOf = (link) => new URLSearchParams(link).get("scenario");
    // The part of a link that the reader has made, as opposed to the moment and the panel. The key `o` opens the play screen.
    const workOf = (link) => queryOf(link.filter(([name, value]) => name === "keys" ? value.endsWith("o") : !["at_ms", "step"].includes(name)));

    // The address has room for one lab's link, so the history's entry keeps those of all changed labs, by their IDs.
    let savedLinks = history.state?.labs ?? {};
    function saveLinks(address, method = "replaceState") {
        try {
            history[method]({ labs: savedLinks }, "", address);
        } catch {
            // Safari refuses very frequent changes. The next one catches up.
        }
    }

    function download({ name, text }) {
        const href = URL.createObjectURL(new Blob([text], { type: "application/toml" }));
        Object.assign(document.createElement("a"), { href, download: name }).click();
        setTimeout(() => URL.revokeObjectURL(href), 60_000);
    }

    // One figure. Its `data-state` goes from "starting" to "live", or to "picture" if the lab can't run.
    class Lab {
        constructor(figure) {
            this.figure = figure;
            this.display = this.find(".lab-screen");
            this.recordedPicture = this.display.innerHTML;
            this.pageLink = JSON.parse(figure.dataset.link);
        }

        find(selector) {
            return this.figure.querySelector(selector);
        }

        setStatus(...parts) {
            this.find(".lab-status").replaceChildren(...parts);
        }

        // Starts or restarts the lab. If the link is invalid, says why and opens the page's own run.
        async start(link = this.pageLink) {
            this.link = null;
            if (!await this.startWorker(this.figure.dataset.module, () => this.start(link))) return;
            if (!this.form) this.addControls();
            const reply = await this.open(link);
            if (reply.error) {
                await this.open(this.pageLink);
                this.find(".lab-error").textContent = `The link can't be opened: ${reply.error}`;
            }
            this.showLive();
        }

        // Replaces the worker with one that runs this module. Returns whether that succeeded, and otherwise offers `retry`.
        async startWorker(moduleName, retry) {
            this.figure.dataset.state = "starting";
            this.setStatus("Starting the lab…");
            this.worker?.stop();
            this.worker = null;
            const missing = ["WebAssembly", "Worker"].find((name) => !window[name]);
            try {
                if (missing) throw new Error(`this browser has no ${missing}`);
                const module = await loadModule(moduleName);
                // The reader may have pressed Reset during the download.
                this.worker?.stop();
                this.worker = new LabWorker(module);
                return true;
            } catch (error) {
                this.showPicture(error.message, missing ? null : retry);
                return false;
            }
        }

        // Continues in another module, because this one lacks the protocol that `message` needs.
        async switchModule({ module, handover }, message) {
            if (!await this.startWorker(module, () => this.switchModule({ module, handover }, message))) return {};
            const reply = await this.send(handover ? { resume: [handover, this.columns, ROWS] } : message);
            this.showLive();
            return reply;
        }

        showLive() {
            if (!this.worker) return;
            this.figure.dataset.state = "live";
            this.setStatus(INSTRUCTIONS);
        }

        showPicture(reason, retry) {
            this.worker?.stop();
            this.worker = this.screen = null;
            this.display.innerHTML = this.recordedPicture;
            this.figure.dataset.state = "picture";
            // Reset is the only control that still works, so it must be in view.
            if (this.form) this.find("details").open = true;
            this.figure.ariaBusy = false;
            const button = retry && Object.assign(document.createElement("button"), { textContent: "Try again", onclick: retry });
            this.setStatus(`A recorded picture. The live lab is not running: ${reason}. `, button ?? "");
        }

        async open(link) {
            this.columns = this.columnsThatFit();
            const reply = await this.send({ open: [link, this.columns, ROWS] });
            this.find(".lab-error").textContent = reply.error ?? "";
            return reply;
        }

        request(request) {
            return this.send({ request });
        }

        async send(message) {
            const worker = this.worker;
            if (!worker) return {};
            this.figure.ariaBusy = true;
            const reply = await worker.call([message, achievements.update()]);
            if (reply.switch) return this.switchModule(reply.switch, message);
            this.figure.ariaBusy = worker.pending.length > 0;
            if (reply.screen) this.show(reply.screen);
            if (reply.crash) this.showPicture(reply.crash);
            if (reply === "leave") this.find(":focus")?.blur();
            this.scheduleTick();
            return reply;
        }

        show(screen) {
            const previous = this.screen;
            const changed = (part) => !previous || JSON.stringify(part(previous)) !== JSON.stringify(part(screen));
            this.screen = screen;
            if (!previous?.playing) this.lastTick = performance.now();
            // The module escapes all text in the SVG.
            this.display.innerHTML = screen.svg;
            this.find(".lab-text").textContent = screen.text;
            Object.assign(this.figure.dataset, { digest: screen.digest, playing: screen.playing });
            for (const row of this.figure.querySelectorAll("[data-row]")) {
                const inRow = (shown) => shown.buttons.filter((button) => button.row === row.dataset.row);
                if (changed(inRow)) this.showButtons(row, inRow(screen));
            }
            if (changed((shown) => shown.controls)) this.showActions(screen.controls);
            if (changed((shown) => shown.link.filter(([name]) => name === "seed" || name === "set"))) this.showSettings(screen.link);
            if (changed((shown) => shown.achievements)) achievements.update(screen.achievements);
            this.showPrompt(screen);
            if (screen.link.length > 0) this.updateAddress(screen);
            screen.downloads.forEach(download);
            if (screen.exercise) location.assign(new URL(`../../${window.seedbedExercises[screen.exercise] ?? "exercises.html"}`, MODULES_URL));
        }

        showButtons(element, buttons) {
            const focused = element.querySelector(":focus")?.textContent;
            element.replaceChildren(...buttons.map(({ row, label, is_chosen: isChosen, is_enabled: isEnabled }) => {
                const button = Object.assign(document.createElement("button"), { textContent: label, disabled: !isEnabled });
                if (isChosen) button.ariaPressed = true;
                button.onclick = async (event) => {
                    // After a click, keys go to the lab. A reader who tabbed to the button stays on it.
                    if (event.detail > 0) this.focus();
                    await this.request({ press: [row, label] });
                    // That list is long enough to push the screen out of view.
                    if (row === "ways") this.figure.scrollIntoView();
                };
                return button;
            }));
            if (focused === undefined) return;
            const same = [...element.querySelectorAll(":enabled")].find((button) => button.textContent === focused);
            (same ?? this.display).focus({ preventScroll: true });
        }

        showActions(controls) {
            const options = controls.map(({ id, title, key }) => new Option(key ? `${title} (${key})` : title, id));
            this.find("select").replaceChildren(new Option("Actions…", ""), ...options);
        }

        // A phone shows its keyboard only for a text field, so a prompt gets one, which has the same text.
        showPrompt({ prompt, is_busy: isBusy }) {
            const form = this.find(".lab-prompt");
            if (prompt === null && form.contains(document.activeElement)) this.focus();
            form.hidden = prompt === null;
            // Until the lab has handled all input, the field is ahead of it.
            const isAhead = isBusy || this.worker.pending.length > 0;
            if (!isAhead && form.elements.text.value !== (prompt ?? "")) form.elements.text.value = prompt ?? "";
        }

        // Keeps the reader's work in the address. Another scenario gets its own entry in the history.
        updateAddress({ link, playing }) {
            const previous = this.link;
            this.link = link;
            if (!previous) return;
            if (this.copiedQuery && this.copiedQuery !== queryOf(link)) {
                this.copiedQuery = null;
                this.setStatus(INSTRUCTIONS);
            }
            const saved = savedLinks[this.figure.id];
            if (scenarioOf(link) !== scenarioOf(previous)) {
                this.saveLink(previous);
                this.saveLink(link, "pushState");
            } else if (workOf(link) !== workOf(previous) || (saved && !playing && queryOf(saved) !== queryOf(link))) {
                this.saveLink(link);
            }
        }

        saveLink(link, method) {
            savedLinks = { ...savedLinks, [this.figure.id]: link };
            saveLinks(`#${this.figure.id}?${queryOf(link)}`, method);
        }

        showSettings(link) {
            const parameters = new URLSearchParams(link);
            this.form.elements.seed.value = parameters.get("seed");
            this.form.elements.set.value = parameters.getAll("set").join("\n");
            const inCatalog = link.length === 0;
            this.find("[name=settings]").disabled = this.find("[name=link]").disabled = inCatalog;
            if (inCatalog) this.expandSettings(false);
        }

        expandSettings(expanded) {
            this.form.hidden = !expanded;
            this.find("[name=settings]").ariaExpanded = expanded;
        }

        // A run plays only while it is in view, and a tick waits for earlier replies so that ticks never pile up.
        scheduleTick() {
            clearTimeout(this.timer);
            if (!this.screen?.playing || !this.visible || this.worker?.pending.length !== 0) return;
            this.timer = setTimeout(() => {
                const now = performance.now();
                this.request({ tick: Math.round((now - this.lastTick) * 1000) });
                this.lastTick = now;
            }, this.lastTick + FRAME_MS - performance.now());
        }

        columnsThatFit() {
            const columns = Math.floor(this.display.clientWidth / COLUMN_PIXELS - (2 * CELL.margin) / CELL.width);
            return Math.min(Math.max(columns, COLUMNS_MIN), COLUMNS_MAX);
        }

        focus() {
            this.display.focus({ preventScroll: true });
        }

        addControls() {
            const display = this.display;
            display.insertAdjacentHTML("afterend", CONTROLS);
            Object.assign(display, { tabIndex: 0, role: "application", ariaLabel: "The lab. ? lists its keys, and Esc leaves it." });
            display.onkeydown = (event) => this.onKey(event);
            // A tap also ends in a mousedown, and a swipe does not.
            display.onmousedown = (event) => event.button === 0 && this.onMouse("click", event);
            display.onmousemove = (event) => event.buttons === 1 && !this.worker?.pending.length && this.onMouse("drag", event);
            display.addEventListener("wheel", (event) => this.onWheel(event), { passive: false });
            // mdBook would turn the page on an arrow key, and open its search on `s`.
            this.figure.onkeydown = (event) => event.stopPropagation();
            new ResizeObserver(() => this.onResize()).observe(display);

            const prompt = this.find(".lab-prompt");
            prompt.oninput = ({ target }) => this.request({ type: target.value });
            prompt.onkeydown = (event) => {
                if (["Escape", "ArrowUp", "ArrowDown"].includes(event.key)) this.onKey(event);
            };
            prompt.onsubmit = (event) => {
                event.preventDefault();
                this.request({ key: "Enter" });
                // A line with a mistake comes back with the reply.
                prompt.reset();
            };
            this.form = this.find(".lab-settings");
            this.form.onsubmit = (event) => {
                event.preventDefault();
                this.applySettings();
            };
            this.find("select").onchange = ({ target }) => {
                this.request({ action: Number(target.value) });
                target.value = "";
                this.focus();
            };
            this.find("[name=settings]").onclick = () => this.expandSettings(this.form.hidden);
            this.find("[name=link]").onclick = () => this.copyLink();
            this.find("[name=catalog]").onclick = () => {
                this.request("catalog");
                this.focus();
            };
            this.find("[name=reset]").onclick = () => {
                delete savedLinks[this.figure.id];
                saveLinks(location.hash.startsWith(`#${this.figure.id}?`) ? `#${this.figure.id}` : location.href);
                this.start();
            };
        }

        onKey(event) {
            // Many layouts need AltGr or Option to type `[` and `]`. Other combinations belong to the browser.
            const typesSymbol = event.altKey && /^[^\w\s]$/.test(event.key);
            const isShortcut = event.metaKey || ((event.ctrlKey || event.altKey) && !typesSymbol);
            if (!this.worker || isShortcut || !LAB_KEYS.test(event.key)) return;
            event.preventDefault();
            this.request({ key: event.key === "Tab" && event.shiftKey ? "BackTab" : event.key });
        }

        onMouse(kind, event) {
            const toPicture = this.display.querySelector("svg").getScreenCTM().inverse();
            const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(toPicture);
            const cell = [(x - CELL.margin) / CELL.width, (y - CELL.margin) / CELL.height].map(Math.floor);
            if (cell.every((index) => index >= 0)) this.request({ [kind]: cell });
        }

        // The wheel scrolls the page unless the lab has the focus and a list to move through.
        onWheel(event) {
            if (!this.screen?.takes_wheel || document.activeElement !== this.display || event.ctrlKey) return;
            event.preventDefault();
            this.wheelPixels = (this.wheelPixels ?? 0) + event.deltaY;
            if (Math.abs(this.wheelPixels) < WHEEL_PIXELS_PER_LINE) return;
            this.request({ key: this.wheelPixels < 0 ? "ArrowUp" : "ArrowDown" });
            this.wheelPixels = 0;
        }

        onResize() {
            const columns = this.columnsThatFit();
            if (columns === this.columns) return;
            this.columns = columns;
            this.request({ resize: [columns, ROWS] });
        }

        // Returns a sentence about the changes that the link lacks, if there are any.
        async linkCaveat() {
            const { link_is_exact: isExact } = await this.send("check_link");
            return isExact ? "" : " Some changes that you made among the panels are not included.";
        }

        // Opens the changed run at the same virtual time, and replays the commands. Its steps differ, so the step is dropped.
        async applySettings() {
            const { seed, set } = this.form.elements;
            const kept = this.screen.link.filter(([name]) => ["scenario", "at_ms", "keys", "do"].includes(name));
            const settings = set.value.split("\n").filter((line) => line.trim()).map((line) => ["set", line]);
            const link = [...kept, ...settings, ["seed", seed.value.trim()]];
            const caveat = await this.linkCaveat();
            if ((await this.open(link)).screen) this.setStatus(caveat ? `Applied.${caveat}` : INSTRUCTIONS);
        }

        async copyLink() {
            const caveat = await this.linkCaveat();
            if (!this.screen) return;
            const link = this.screen.link;
            this.saveLink(caveat ? link.filter(([name]) => name !== "step") : link);
            const copied = await navigator.clipboard?.writeText(location.href).then(() => true, () => false);
            this.copiedQuery = queryOf(link);
            this.setStatus(`The link is in the address bar${copied ? " and on the clipboard" : ""}.${caveat}`);
        }
    }

    const labs = [...document.querySelectorAll("figure.lab")].map((figure, index) => {
        figure.id = `lab-${index + 1}`;
        return new Lab(figure);
    });

    // Shows what the history's entry has. A link is complete in itself, so the first lab opens it if the page no longer has the
    // one that it names. An entry without links, such as that of a heading, takes over those of the last.
    function followHistory() {
        savedLinks = history.state?.labs ?? savedLinks;
        const [, number, query] = location.hash.match(/^#lab-(\d+)\?(.*)$/) ?? [];
        const named = number && (labs[number - 1] ?? labs[0]);
        if (named) savedLinks = { ...savedLinks, [named.figure.id]: [...new URLSearchParams(query)] };
        for (const lab of labs.filter((lab) => lab === named || lab.link)) {
            const link = savedLinks[lab.figure.id];
            if (link && queryOf(link) !== queryOf(lab.link ?? [])) lab.start(link);
        }
        if (Object.keys(savedLinks).length > 0) saveLinks(location.href);
        if (named) named.figure.scrollIntoView();
    }

    // The module is ready by the time the reader gets to a lab. If it fails to load, the lab tries again and says why.
    if (window.WebAssembly) for (const lab of labs) loadModule(lab.figure.dataset.module).catch(() => {});
    followHistory();
    window.addEventListener("popstate", followHistory);
    for (const lab of labs) {
        new IntersectionObserver((entries) => {
            lab.visible = entries.at(-1).isIntersecting;
            if (lab.visible && !lab.figure.dataset.state) lab.start(savedLinks[lab.figure.id]);
            lab.scheduleTick();
        }, { rootMargin: "400px" }).observe(lab.figure);
    }
})();
