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
    // These labels come from `tui/lab/src/web/mod.rs`. A run's other buttons are behind "More".
    const LESSON_BUTTONS = ["back", "next", "why", "suggestion"];

    const CONTROLS = `
        <pre class="lab-text" aria-label="The screen as text"></pre>
        <form class="lab-prompt" hidden>
            <input name="text" aria-label="Text for the lab's prompt" placeholder="Type here"
                autocomplete="off" autocapitalize="off" autocorrect="off" spellcheck="false">
            <button>Enter</button>
        </form>
        <div class="lab-buttons lab-main"></div>
        <details>
            <summary>More</summary>
            <div class="lab-buttons lab-rest"></div>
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

        setStatus(text) {
            this.find(".lab-status").textContent = text;
        }

        // Starts or restarts the lab. If the link is invalid, says why and opens the page's own run.
        async start(link = this.pageLink) {
            if (!await this.startWorker(this.figure.dataset.module)) return;
            if (!this.form) this.addControls();
            const reply = await this.open(link);
            if (reply.error) {
                await this.open(this.pageLink);
                this.find(".lab-error").textContent = `The link can't be opened: ${reply.error}`;
            }
            this.showLive();
        }

        // Replaces the worker with one that runs this module. Returns whether that succeeded.
        async startWorker(moduleName) {
            this.figure.dataset.state = "starting";
            this.setStatus("Starting the lab…");
            this.worker?.stop();
            this.worker = null;
            try {
                const missing = ["WebAssembly", "Worker"].find((name) => !window[name]);
                if (missing) throw new Error(`this browser has no ${missing}`);
                const module = await loadModule(moduleName);
                // The reader may have pressed Reset during the download.
                this.worker?.stop();
                this.worker = new LabWorker(module);
                return true;
            } catch (error) {
                this.showPicture(error.message);
                return false;
            }
        }

        // Continues in another module, because this one lacks the protocol that `message` needs.
        async switchModule({ module, handover }, message) {
            if (!await this.startWorker(module)) return {};
            const reply = await this.send(handover ? { resume: [handover, this.columns, ROWS] } : message);
            this.showLive();
            return reply;
        }

        showLive() {
            if (!this.worker) return;
            this.figure.dataset.state = "live";
            this.setStatus(INSTRUCTIONS);
        }

        showPicture(reason) {
            this.worker?.stop();
            this.worker = this.screen = null;
            this.display.innerHTML = this.recordedPicture;
            this.figure.dataset.state = "picture";
            // Reset is the only control that still works, so it must be in view.
            if (this.form) this.find("details").open = true;
            this.figure.ariaBusy = false;
            this.setStatus(`A recorded picture. The live lab is not running: ${reason}.`);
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
            const reply = await worker.call(message);
            if (reply.switch) return this.switchModule(reply.switch, message);
            this.figure.ariaBusy = worker.pending.length > 0;
            if (reply.screen) this.show(reply.screen);
            if (reply.crash) this.showPicture(reply.crash);
            if (reply === "leave") this.display.blur();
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
            this.figure.dataset.digest = screen.digest;
            if (changed((it) => it.controls)) this.showActions(screen.controls);
            if (changed((it) => it.link.filter(([name]) => name === "seed" || name === "set"))) this.showSettings(screen.link);
        }

        showActions(controls) {
            const buttons = controls.filter((control) => control.button).map((control) => {
                const button = document.createElement("button");
                button.textContent = control.button;
                button.title = `${control.title} (${control.key})`;
                button.onclick = (event) => {
                    // After a click, keys go to the lab. A reader who tabbed to the button stays on it.
                    if (event.detail > 0) this.focus();
                    this.request({ action: control.id });
                };
                return button;
            });
            const labelled = (label) => buttons.find((button) => button.textContent === label);
            // A page or a menu has no "next". Its few buttons all stay in view, so that it can be closed.
            const main = labelled("next") ? LESSON_BUTTONS.map(labelled).filter(Boolean) : buttons;
            if (this.find(".lab-buttons :focus, .lab-prompt :focus")) this.focus();
            this.find(".lab-main").replaceChildren(...main);
            this.find(".lab-rest").replaceChildren(...buttons.filter((button) => !main.includes(button)));
            // A phone shows its keyboard only for a text field, so an open prompt gets one.
            this.find(".lab-prompt").hidden = !labelled("erase");
            const options = controls.map((control) => new Option(`${control.title} (${control.key})`, control.id));
            this.find("select").replaceChildren(new Option("Actions…", ""), ...options);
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

            this.find(".lab-prompt").onsubmit = (event) => {
                event.preventDefault();
                for (const key of [...event.target.elements.text.value, "Enter"]) this.request({ key });
                event.target.reset();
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
                if (location.hash.startsWith(`#${this.figure.id}?`)) history.replaceState(null, "", `#${this.figure.id}`);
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

        // The wheel scrolls the page unless the lab has the focus.
        onWheel(event) {
            if (!this.worker || document.activeElement !== this.display || event.ctrlKey) return;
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

        // Opens the changed run at the same virtual time. Its steps differ, so the step is dropped.
        applySettings() {
            const { seed, set } = this.form.elements;
            const kept = this.screen.link.filter(([name]) => ["scenario", "at_ms", "keys"].includes(name));
            const settings = set.value.split("\n").filter((line) => line.trim()).map((line) => ["set", line]);
            this.open([...kept, ...settings, ["seed", seed.value.trim()]]);
        }

        async copyLink() {
            const { link_is_exact: isExact } = await this.send("check_link");
            if (!this.screen) return;
            const parameters = new URLSearchParams(this.screen.link);
            if (!isExact) parameters.delete("step");
            history.replaceState(null, "", `#${this.figure.id}?${parameters}`.replaceAll("%2F", "/"));
            const copied = await navigator.clipboard?.writeText(location.href).then(() => true, () => false);
            const caveat = isExact ? "" : " It does not include the faults that you injected.";
            this.setStatus(`The link is in the address bar${copied ? " and on the clipboard" : ""}.${caveat}`);
        }
    }

    const labs = [...document.querySelectorAll("figure.lab")].map((figure, index) => {
        figure.id = `lab-${index + 1}`;
        return new Lab(figure);
    });

    // A link is complete in itself, so the first lab opens it if the page no longer has the one that it names.
    function followLink() {
        const [, number, query] = location.hash.match(/^#lab-(\d+)\?(.*)$/) ?? [];
        const lab = labs[number - 1] ?? labs[0];
        if (!number || !lab) return;
        lab.figure.scrollIntoView();
        lab.start([...new URLSearchParams(query)]);
    }

    // The module is ready by the time the reader gets to a lab. If it fails to load, the lab tries again and says why.
    if (window.WebAssembly) for (const lab of labs) loadModule(lab.figure.dataset.module).catch(() => {});
    followLink();
    window.addEventListener("hashchange", followLink);
    for (const lab of labs) {
        new IntersectionObserver((entries) => {
            lab.visible = entries.at(-1).isIntersecting;
            if (lab.visible && !lab.figure.dataset.state) lab.start();
            lab.scheduleTick();
        }, { rootMargin: "400px" }).observe(lab.figure);
    }
})();
