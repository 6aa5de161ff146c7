// The console's script. The server renders everything; this file moves between pages, keeps them
// current, and runs dialogs. session.go explains the ticket that it sends with each request.

const base = new URL("../..", import.meta.url).pathname, prefixed = base !== "/console/"; // see prefix.go
const liveEvery = 2000, stillEvery = 20000, lostEvery = 1000, unfinishedEvery = 20, answerWithin = 12000; // milliseconds

/** @type {(selector: string, within?: ParentNode) => HTMLElement | null} */
const one = (selector, within = document) => within.querySelector(selector);
/** @type {(selector: string, within?: ParentNode) => HTMLElement[]} */
const all = (selector, within = document) => [...within.querySelectorAll(selector)];
const app = one("#app"), dialog = one("#dialog"), notice = one("#notice"), fresh = one("#fresh");

// Requests

/** A browser may refuse its storage. The console then works without a session.
 * @type {(area: "localStorage" | "sessionStorage", name: string, value?: string | null) => string | null} */
function stored(area, name, value) {
  const key = "edri-" + name + (prefixed ? base : ""); // one host may serve several clusters
  try {
    if (value === null) window[area].removeItem(key);
    else if (value !== undefined) window[area].setItem(key, value);
    return window[area].getItem(key);
  } catch {
    return null;
  }
}

/** Fetches from the console, by POST if there is a body. It throws if the console itself did not answer.
 * @type {(address: string, body?: URLSearchParams, signal?: AbortSignal) => Promise<Response>} */
async function request(address, body, signal) {
  const headers = { "Edri-Console-Ticket": stored("localStorage", "ticket") ?? "none", "Edri-Console-Base": base };
  const response = await fetch(address, { method: body ? "POST" : "GET", headers, body, signal });
  if (!response.headers.has("Edri-Console")) throw new Error("a proxy answered " + response.status);
  return response;
}

/** Is request for a button or a form. It turns a lost connection into a problem to show.
 * @type {(address: string, body?: URLSearchParams) => Promise<{ok: boolean, html: string, headers: Headers}>} */
async function exchange(address, body) {
  try {
    const response = await request(address, body);
    return { ok: response.ok, html: await response.text(), headers: response.headers };
  } catch {
    const changes = body && !address.startsWith(base + "ask/");
    const advice = changes ? "The change may have taken effect. Look at the page before you try again." : "Try again when it is back.";
    return { ok: false, html: `<div class="problem bad"><b>The connection is lost.</b><p>${advice}</p></div>`, headers: new Headers() };
  }
}

// Changing the page in place

let eagerUntil = 0; // no list stands still before this time
let waiting = { rows: 0, more: false, changed: false }; // what the lists that stand still hold back

/** @type {(element: Element) => boolean} */
function hasSelectedText(element) {
  const selection = getSelection();
  return !selection.isCollapsed && selection.containsNode(element, true);
}

/** @type {(list: Element) => boolean} */
function isInUse(list) {
  if (Date.now() < eagerUntil) return false;
  const pointed = matchMedia("(hover: hover)").matches && one("tbody:hover", list);
  return list.getBoundingClientRect().top < 0 || hasSelectedText(list) || Boolean(pointed || one(":checked, :focus-visible", list));
}

/** Updates the rows of a list where they stand, and counts the rows that it lacks.
 * @type {(list: Element, next: Element) => void} */
function holdList(list, next) {
  const rows = new Map(all("tbody > tr[id]", list).map((row) => [row.id, row])), nextRows = all("tbody > tr[id]", next);
  const added = nextRows.filter((row) => !rows.has(row.id)).length;
  waiting.rows += added;
  waiting.more ||= added > 0 && added === nextRows.length && added === rows.size;
  waiting.changed ||= String([...rows.keys()]) !== String(nextRows.map((row) => row.id));
  for (const row of nextRows) if (rows.has(row.id) && !hasSelectedText(rows.get(row.id))) morph(rows.get(row.id), row);
}

/** Makes a node equal to next. Focus, typed text, ticks and open folds stay.
 * @type {(node: Node, next: Node) => void} */
function morph(node, next) {
  if (node.isEqualNode(next)) return;
  if (!(node instanceof Element)) return void (node.nodeValue = next.nodeValue);
  if (node.matches("[data-keep], [aria-busy]")) return;
  if (node.matches("[data-list]") && isInUse(node)) return holdList(node, next);
  for (const name of new Set([...node.getAttributeNames(), ...next.getAttributeNames()])) {
    if (name === "open" || node.getAttribute(name) === next.getAttribute(name)) continue;
    if (next.hasAttribute(name)) node.setAttribute(name, next.getAttribute(name));
    else node.removeAttribute(name);
  }
  const wanted = new Set([...next.children].map((child) => child.id));
  const byID = new Map();
  for (const child of [...node.children]) {
    if (child.id && !wanted.has(child.id)) child.remove();
    else if (child.id) byID.set(child.id, child);
  }
  let at = node.firstChild;
  for (const child of [...next.childNodes]) {
    const same = child.id ? byID.get(child.id) : at?.id ? null : at;
    byID.delete(child.id);
    if (same?.nodeName !== child.nodeName) {
      if (child.nodeName === "TR" && child.id) child.classList.add("arrived");
      node.insertBefore(child, at);
      if (at && !at.id && !child.id) { // child takes the place of a node of another kind
        at.remove();
        at = child.nextSibling;
      }
      continue;
    }
    if (same === at) at = at.nextSibling;
    else node.insertBefore(same, at);
    morph(same, child);
  }
  while (at) {
    const extra = at;
    at = at.nextSibling;
    extra.remove();
  }
}

/** Adds what only the browser knows to a page.
 * @type {(page: ParentNode) => void} */
function localize(page) {
  for (const time of all("time[data-local]", page)) {
    const at = new Date(time.dateTime), ahead = -at.getTimezoneOffset() * 60000;
    const clock = new Date(at.getTime() + ahead).toISOString().slice(0, 19).replace("T", " ");
    const offset = (ahead < 0 ? "-" : "+") + new Date(Math.abs(ahead)).toISOString().slice(11, 16);
    time.textContent = clock + (/\.\d+/.exec(time.dateTime)?.[0] ?? "") + offset; // the form of exactLayout, which fields read
    time.dataset.weekday = at.toLocaleDateString("en", { weekday: "short" });
  }
}

/** @type {() => HTMLElement[]} */
const ticked = () => all("main tbody input[type=checkbox][name]:checked");

/** Brings the controls that the script owns up to date.
 * @type {() => void} */
function showControls() {
  for (const button of all("[data-selection]")) button.disabled = ticked().length === 0;
  fresh.hidden = !waiting.changed;
  fresh.textContent = waiting.rows ? `${waiting.rows}${waiting.more ? "+" : ""} new ${waiting.rows === 1 ? "row" : "rows"}` : "Show the changes";
  const live = one("#live");
  if (live) live.textContent = live.dataset.state = paused ? "Paused" : trouble ? "Offline" : "Live";
}

// Loading and staying live

let loading = new AbortController(), timer = 0, paused = false, trouble = "";
let shown = location.pathname + location.search, shownAt = new Date();

/** Tells the reader that the page is out of date, or that it is current again.
 * @type {(why: string) => void} */
function setTrouble(why) {
  const banner = one("#connection");
  if (why === trouble) return;
  trouble = why;
  banner.className = why ? "bad" : "good";
  banner.textContent = why ? `${why}. This page is from ${shownAt.toLocaleTimeString()}. Trying again…` : "The connection is back.";
  if (!why) setTimeout(() => trouble || (banner.textContent = ""), 4000);
}

/** Shows the page at an address. how is "push" for a link, "replace" for the address that the browser
 * has already, and "update" for the page that is shown. place is where a pushed page is to be scrolled to.
 * @type {(address: string, how: "push" | "replace" | "update", place?: {scroll: number, timeline: number} | null) => Promise<void>} */
async function load(address, how, place = null) {
  clearTimeout(timer);
  loading.abort();
  const mine = (loading = new AbortController()), began = Date.now();
  const limit = setTimeout(() => mine.abort(), answerWithin);
  document.body.toggleAttribute("data-loading", how !== "update");
  if (how === "push") {
    history.replaceState({ scroll: scrollY }, "");
    history[address === location.href ? "replaceState" : "pushState"](place, "", address);
  }
  try {
    const response = await request(address, undefined, mine.signal);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (response.redirected) history.replaceState(null, "", response.url);
    show(page, how !== "update" || shown !== location.pathname + location.search);
  } catch {
    if (mine !== loading) return;
    setTrouble("The connection is lost");
  } finally {
    clearTimeout(limit);
  }
  document.body.removeAttribute("data-loading");
  showControls();
  schedule(Date.now() - began);
}

/** @type {(page: Document, another: boolean) => void} */
function show(page, another) {
  const next = one("#app", page);
  if (next.dataset.trouble && !another && !app.dataset.trouble) return setTrouble(next.dataset.trouble); // old data beats none
  if (one("[data-ended]", next) && !dialog.open) renewOpenID();
  if (next.matches(".bare") && !app.matches(".bare") && !one("form", dialog)) dialog.close();
  localize(next);
  waiting = { rows: 0, more: false, changed: false };
  if (another) one("main").replaceChildren();
  morph(app, next);
  document.title = page.title;
  shown = location.pathname + location.search;
  shownAt = new Date();
  if (next.dataset.trouble) trouble = one("#connection").textContent = "";
  else setTrouble("");
  if (another) arrive();
}

/** Scrolls a run's timeline to its marked entry.
 * @type {() => void} */
function revealCurrent() {
  const step = one(".timeline [aria-current]");
  if (step) one(".timeline").scrollTop = history.state?.timeline ?? step.offsetTop - 200;
}

/** Puts the reader at the right place of a page that has just been opened.
 * @type {() => void} */
function arrive() {
  if (!dialog.open) (one("[data-token] input") ?? one("main")).focus({ preventScroll: true });
  if (one("#find")) one("#find").value = "";
  one("#sections")?.setAttribute("aria-expanded", "false");
  revealCurrent();
  scrollTo(0, history.state?.scroll ?? 0);
  const target = document.getElementById(location.hash.slice(1));
  if (target?.matches("#chosen") && target.offsetLeft > one("#timeline").offsetLeft) one(".timeline [aria-current] a").focus({ preventScroll: true }); // it is in sight
  else target?.scrollIntoView();
}

/** @type {() => Promise<void>} */
const update = () => load(location.href, "update");

/** Plans the next update. A slow page is asked for less often, unless it reports the cluster's health: an outage makes that page slow.
 * @type {(took: number) => void} */
function schedule(took) {
  clearTimeout(timer);
  const failing = trouble || app.dataset.trouble;
  if (app.hasAttribute("data-unfinished") && !failing) { // a search ends its round even if the page is paused
    timer = setTimeout(update, unfinishedEvery);
    return;
  }
  if (paused || document.hidden || (app.matches(".bare") && !failing)) return; // nodes would log each poll of the login as a refusal
  const liveAfter = one("h1.health") ? liveEvery : Math.max(liveEvery, Math.min(4 * took, stillEvery));
  timer = setTimeout(update, failing ? lostEvery : app.hasAttribute("data-still") ? stillEvery : liveAfter);
}

/** Updates the page, and lets its lists move.
 * @type {() => Promise<void>} */
function updateLists() {
  eagerUntil = Date.now() + liveEvery + 1000;
  return update();
}

// Actions

/** @type {() => string} */
const newID = () => crypto.getRandomValues(new Uint32Array(4)).reduce((id, n) => id + n.toString(16).padStart(8, "0"), "");

/** @type {(html: string) => void} */
function tell(html) {
  notice.innerHTML = html + '<button type="button" data-dismiss aria-label="Dismiss">✕</button>';
}

/** Runs work unless the element's earlier work still runs.
 * @type {(element: Element, work: () => Promise<unknown>) => Promise<void>} */
async function whileBusy(element, work) {
  if (element.hasAttribute("aria-busy")) return;
  element.setAttribute("aria-busy", "true");
  await work().finally(() => element.removeAttribute("aria-busy"));
}

/** @type {(html: string) => void} */
function showDialog(html) {
  dialog.innerHTML = html;
  dialog.dataset.once = newID();
  localize(dialog);
  if (!dialog.open) dialog.showModal();
  one("[autofocus]", dialog)?.focus();
}

/** The arguments travel in the body, because proxies refuse a long address.
 * @type {(address: string) => Promise<void>} */
async function openDialog(address) {
  const { pathname, searchParams } = new URL(address, location.href);
  const answer = await exchange(base + "ask/" + pathname.split("/").pop(), searchParams);
  if (answer.ok) return showDialog(answer.html);
  dialog.close();
  tell(answer.html);
}

/** Sends an action. fail shows a problem.
 * @type {(name: string, values: URLSearchParams, once: string, fail: (html: string) => void) => Promise<void>} */
async function act(name, values, once, fail) {
  values.set("once", once);
  const { ok, html, headers } = await exchange(base + "do/" + name, values);
  if (!ok) return fail(html);
  if (headers.has("Edri-Next")) return openDialog(headers.get("Edri-Next"));
  if (html.startsWith("<div data-stays")) showDialog(html);
  else {
    dialog.close();
    tell(html);
  }
  for (const box of all("main table :checked")) box.checked = false;
  if (headers.has("Edri-Go")) void load(headers.get("Edri-Go"), "push");
  else void updateLists();
}

/** @type {(button: HTMLElement) => Promise<void>} */
function press(button) {
  const { action, args } = button.dataset, values = new URLSearchParams(args);
  if (button.hasAttribute("data-selection")) for (const box of ticked()) values.append(box.name, box.value);
  return button.hasAttribute("data-direct") ? act(action, values, newID(), tell) : openDialog(`${base}do/${action}?${values}`);
}

/** Returns a field's value. A typed line loses the spaces around it. A name that the page has filled in keeps them.
 * @type {(input: HTMLInputElement) => string} */
function valueOf(input) {
  if (input.type === "checkbox" && !input.checked) return "";
  return input.matches("input") && input.value !== input.defaultValue ? input.value.trim() : input.value;
}

/** @type {(form: HTMLFormElement) => URLSearchParams} */
function valuesOf(form) {
  const values = new URLSearchParams(form.dataset.args);
  for (const input of all("[name]", form)) values.set(input.name, valueOf(input));
  return values;
}

let typing = 0;

/** Keeps a dialog's button and command in step with its fields.
 * @type {(form: HTMLFormElement) => void} */
function followTyping(form) {
  const retype = one("[data-retype]", form), code = one(":scope > .command code", form);
  if (retype) one("footer .main", form).disabled = retype.value.trim() !== retype.dataset.retype.trim();
  clearTimeout(typing);
  const mine = (typing = setTimeout(async () => {
    const answer = await exchange(base + "command/" + form.dataset.do, valuesOf(form));
    if (answer.ok && code && mine === typing) code.textContent = answer.html;
  }, 150));
}

/** @type {(button: HTMLElement) => Promise<void>} */
async function copy(button) {
  const text = button.dataset.copy || button.previousElementSibling.textContent, label = button.textContent;
  try {
    await navigator.clipboard.writeText(text);
  } catch { // a page without https has no clipboard
    const area = Object.assign(document.createElement("textarea"), { value: text });
    button.after(area);
    area.select();
    document.execCommand("copy");
    area.remove();
    button.focus();
  }
  button.textContent = "Copied";
  await new Promise((done) => setTimeout(done, 1200));
  button.textContent = label;
}

/** A link cannot send the session's ticket, so the script fetches the file.
 * @type {(link: HTMLAnchorElement) => Promise<void>} */
async function download(link) {
  try {
    const response = await request(link.href);
    if (!response.ok) return tell(await response.text());
    const name = /filename="(.*)"/.exec(response.headers.get("Content-Disposition"))?.[1] ?? "";
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  } catch {
    tell('<div class="problem bad"><b>The download broke off.</b><p>Try again, or use the command line.</p></div>');
  }
}

// Sessions

/** Begins a session, and opens an address.
 * @type {(values: Record<string, string>, address: string) => Promise<void>} */
async function login(values, address) {
  const { ok, html } = await exchange(base + "login", new URLSearchParams(values));
  if (ok) {
    stored("localStorage", "ticket", html);
    stored("localStorage", "openid", values.verifier ? "yes" : null);
  }
  if (!ok && values.token !== undefined) return refuse(html);
  history.replaceState(null, "", ok && address.startsWith(base + "login") ? base : address);
  await load(location.href, "replace");
  if (!ok && (values.verifier || one("[data-login]"))) refuse(html);
}

/** @type {(html: string) => void} */
function refuse(html) {
  const place = one("[data-login] [role=alert]");
  if (place) place.innerHTML = html;
  else tell(html);
}

/** @type {() => Promise<void>} */
async function beginOpenID() {
  const { ok, html } = await exchange(base + "openid", new URLSearchParams());
  if (!ok) return refuse(html);
  const flow = new URLSearchParams(html);
  flow.set("back", location.pathname + location.search);
  stored("sessionStorage", "flow", String(flow));
  location.assign(flow.get("address"));
}

/** An issuer's tokens are short-lived. If it still knows the person, it sends the browser straight back.
 * @type {() => void} */
function renewOpenID() {
  if (!stored("localStorage", "openid")) return;
  stored("localStorage", "openid", null); // only a login that succeeds allows the next try
  void beginOpenID();
}

/** @type {() => Promise<void>} */
async function finishOpenID() {
  const flow = new URLSearchParams(stored("sessionStorage", "flow") ?? ""), answer = new URLSearchParams(location.search);
  stored("sessionStorage", "flow", null);
  const ours = flow.has("state") && flow.get("state") === answer.get("state"), back = flow.get("back") ?? base;
  if (ours && answer.has("code")) return login({ code: answer.get("code"), verifier: flow.get("verifier") }, back);
  history.replaceState(null, "", back);
  await load(location.href, "replace");
  refuse('<div class="problem bad"><b>The login did not succeed.</b><p id="why"></p></div>');
  one("#why").textContent = ours ? `The issuer says: ${answer.get("error_description") ?? answer.get("error")}` : "It did not begin in this tab. Try again.";
}

/** @type {() => Promise<void>} */
async function logout() {
  const { ok, html } = await exchange(base + "logout", new URLSearchParams());
  if (!ok) return tell(html);
  for (const name of ["ticket", "openid"]) stored("localStorage", name, null);
  location.assign(base);
}

// Events of the browser

/** Closes the open menus of actions, except one. The focus goes back to a menu's button.
 * @type {(except?: Element | null) => void} */
function closeMenus(except) {
  for (const menu of all(".menu[open]")) {
    if (menu === except) continue;
    if (menu.contains(document.activeElement)) one("summary", menu).focus();
    menu.removeAttribute("open");
  }
}

/** @type {Record<string, (element: HTMLElement) => unknown>} */
const onClick = {
  "[data-action]": (button) => whileBusy(button, () => press(button)),
  "[data-copy]": (button) => whileBusy(button, () => copy(button)),
  "[data-close]": () => dialog.close(),
  "[data-dismiss]": () => notice.replaceChildren(),
  "[data-openid]": (button) => whileBusy(button, beginOpenID),
  "[data-logout]": logout,
  "#sections": (button) => button.setAttribute("aria-expanded", String(button.getAttribute("aria-expanded") !== "true")),
  "#fresh": () => {
    scrollTo(0, 0);
    return updateLists();
  },
  "#live": () => {
    paused = !paused;
    return update();
  },
};

document.addEventListener("click", (event) => {
  // The second click of a double click does nothing. It may hit the button of a dialog that the first has opened.
  if (event.detail > 1 && event.target.closest("button")) return event.preventDefault();
  closeMenus(event.target.closest("summary, [data-copy]")?.closest(".menu")); // a button says in its place that it has copied
  for (const [selector, handle] of Object.entries(onClick)) {
    const element = event.target.closest(selector);
    if (element) return void handle(element);
  }
  const link = event.target.closest("a[href]"), href = link?.getAttribute("href");
  if (!href?.startsWith(base) || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
  if (link.hasAttribute("download") && !stored("localStorage", "ticket")) return;
  event.preventDefault();
  if (link.hasAttribute("download")) return void whileBusy(link, () => download(link));
  dialog.close();
  notice.replaceChildren();
  const timeline = link.closest(".timeline");
  void load(new URL(href, location.href).href, "push", timeline && { scroll: scrollY, timeline: timeline.scrollTop });
});

document.addEventListener("submit", (event) => {
  const form = event.target;
  for (const input of all("input:not([type=checkbox], [type=hidden])", form)) input.value = valueOf(input);
  const values = [...new FormData(form, event.submitter)];
  event.preventDefault();
  if (form.hasAttribute("data-do")) {
    const fail = (html) => void (one("[role=alert]", form).innerHTML = html);
    void whileBusy(form, () => act(form.dataset.do, valuesOf(form), dialog.dataset.once, fail));
  } else if (form.hasAttribute("data-token")) {
    if (isSecureContext) void login(Object.fromEntries(values), location.pathname + location.search);
    else refuse('<div class="problem bad"><b>A login needs https.</b><p>The token was not sent.</p></div>');
  } else {
    const address = new URL(form.getAttribute("action") ?? location.pathname, location.href);
    address.search = new URLSearchParams(values.filter(([, value]) => value !== "")).toString().replaceAll("%2F", "/");
    void load(address.href, "push");
  }
});

document.addEventListener("input", ({ target }) => {
  if (target.form?.hasAttribute("data-do")) followTyping(target.form);
  if (target.hasAttribute("data-all")) for (const box of all("tbody input[type=checkbox]", target.closest("table"))) box.checked = target.checked;
  showControls();
});

document.addEventListener("keydown", (event) => {
  if (event.key === "Escape") {
    notice.replaceChildren();
    closeMenus();
  }
  if (event.repeat && event.key === "Enter" && event.target.closest("button")) event.preventDefault(); // a held key acts once
  if (event.key !== "/" || event.ctrlKey || event.metaKey || dialog.open || event.target.matches("input:not([type=checkbox]), textarea, select")) return;
  event.preventDefault();
  one("#find")?.focus();
});

dialog.addEventListener("close", () => dialog.open || dialog.replaceChildren()); // it may have shown a secret
document.addEventListener("visibilitychange", () => (document.hidden || paused ? clearTimeout(timer) : update()));
addEventListener("popstate", () => {
  if (location.hash.startsWith("#code=")) start();
  else if (shown !== location.pathname + location.search) void load(location.href, "replace");
});

/** @type {() => void} */
function start() {
  if (location.hash.startsWith("#code=")) void login({ code: location.hash.slice("#code=".length) }, location.pathname + location.search);
  else if (location.pathname === base + "callback") void finishOpenID();
  else if (prefixed || app.hasAttribute("data-shell")) void load(location.href, "replace");
  else {
    localize(app);
    revealCurrent();
    showControls();
    schedule(0);
  }
}

start();
