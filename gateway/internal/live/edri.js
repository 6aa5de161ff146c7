// Keeps the live blocks of a page true: the elements with data-live="NAME" show the block NAME.
// It has one stream open while the page is seen, and misses nothing in between.
(() => {
  const script = document.currentScript;
  const {events, refused, last: first} = script.dataset;
  let last = first; // the place up to which the blocks are true
  let stream, timer;
  let submitted; // the event of the last form
  let answeredBefore; // the result of answered() when that form was submitted
  let sending; // that form, if its answer is loaded into this window
  let pressed; // the element on which a mouse button or a finger is down

  // Turbo and htmx show another page without unloading this script.
  const address = () => location.pathname + location.search;
  const ownAddress = address();
  const ownBlocks = [...document.querySelectorAll("[data-live]")];
  const hasLeft = () => (!script.isConnected || address() !== ownAddress) && !ownBlocks.some((block) => block.isConnected);

  // The gateway changes this cookie with an answer that may leave the page open, such as 204 or a download.
  const answered = () => document.cookie.match(/edri-answered=(\w+)/)?.[1];
  const isLeaving = () => submitted && !submitted.defaultPrevented && performance.now() - submitted.timeStamp < 60000;

  const later = (action, most) => {
    clearTimeout(timer);
    timer = setTimeout(action, Math.random() * most); // not all browsers at once
  };

  const close = () => {
    clearTimeout(timer);
    stream?.close();
    stream = undefined;
  };

  // A reload would cancel the way to a form's answer, and that form has often caused the reset.
  // The wait has an end, since the page stays after an answer such as a download.
  const reload = () => {
    if (isLeaving()) later(reload, 2000);
    else if (refused === undefined) location.reload();
    else location.replace(events); // to reload the answer to a refused form would send the form again
  };

  const open = () => {
    if (document.hidden) return;
    close();
    const url = new URL(events || location.href, location.href);
    url.hash = "";
    url.search = `last=${last}${url.search.replace("?", "&")}`; // the page may have a parameter of this name too
    stream = new EventSource(url);
    stream.addEventListener("blocks", show);
    stream.addEventListener("reset", () => {
      close();
      later(reload, 2000);
    });
    stream.addEventListener("error", () => {
      // The browser comes back by itself, but not after an answer such as 502.
      if (stream?.readyState === EventSource.CLOSED) later(open, 10000);
    });
  };

  const show = (message) => {
    last = message.lastEventId;
    for (const [name, html] of Object.entries(JSON.parse(message.data))) {
      for (const element of document.querySelectorAll(`[data-live="${CSS.escape(name)}"]`)) {
        waiting.set(element, html);
      }
    }
    flush();
  };

  // All clients get the same block, but each copy of a form needs an idempotency key of its own.
  const newKey = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(36).padStart(7, "0")).join("");

  const keyInput = 'input[name="Idempotency-Key"]';
  const isBox = (field) => field.type === "checkbox" || field.type === "radio";

  const buttons = "button, input:is([type=submit], [type=button], [type=image])";

  // Returns the attributes that can name the item of a form, so that input never moves to the form of another item.
  const itemOf = (form, block) => {
    const elements = [...form.querySelectorAll(`input[type=hidden]:not(${keyInput}), ${buttons}`)];
    for (let outer = form; outer && outer !== block; outer = outer.parentElement) elements.push(outer);
    return elements.flatMap((element) => element.getAttributeNames()
      .filter((name) => /^(id|name|value|action|formaction|data-.*|hx-.*|on.*)$/.test(name))
      .map((name) => element.getAttribute(name)));
  };

  // Only ordinary forms keep their input. A script may send any other form without an event that would tell us.
  const isOrdinary = (form) => form?.matches("[method=post], [hx-post]") &&
    [...form.querySelectorAll(buttons)].some((button) => button.type === "submit");

  // Groups the fields of a block's ordinary forms by a name that is the same in each rendering.
  const fieldsOf = (block) => {
    const groups = new Map();
    for (const field of block.querySelectorAll("input:not([type=hidden]), textarea, select")) {
      if (!isOrdinary(field.form)) continue;
      const name = JSON.stringify([itemOf(field.form, block), field.id, field.name, field.type, isBox(field) && field.value]);
      groups.set(name, [...groups.get(name) ?? [], field]);
    }
    return groups;
  };

  const edited = new WeakSet(); // fields of forms with input that the user has not submitted
  const forgetInput = (element) => {
    const form = element?.form ?? element?.closest("form");
    if (!form) return;
    for (const field of document.querySelectorAll("input, textarea, select")) {
      if (field.form === form) edited.delete(field);
    }
  };
  const copyInput = (from, to) => {
    edited.add(to);
    if (isBox(from)) to.checked = from.checked;
    else if (from.type === "file") to.files = from.files;
    else if (from.type === "select-multiple") {
      for (const option of to.options) option.selected = [...from.selectedOptions].some((old) => old.value === option.value);
    } else to.value = from.value;
  };

  // Returns the value that the server has rendered. A new value from the server wins over the user's input.
  const defaultOf = (field) => isBox(field) ? field.defaultChecked : field.defaultValue ?? field.querySelector("[selected]")?.value;

  const render = (block, html) => {
    const before = fieldsOf(block);
    block.innerHTML = html;
    for (const key of block.querySelectorAll(keyInput)) key.value = newKey();
    for (const [name, fields] of fieldsOf(block)) {
      if (before.get(name)?.length !== fields.length) continue;
      before.get(name).forEach((old, i) => {
        if (edited.has(old) && defaultOf(old) === defaultOf(fields[i])) copyInput(old, fields[i]);
      });
    }
  };

  // A form keeps its idempotency key until it has an answer, so that a second click has no effect.
  const isSending = (block) => {
    if (block.querySelector(`form.htmx-request ${keyInput}`)) return true;
    if (!sending || !block.contains(sending) || !sending.querySelector(keyInput)) return false;
    if (submitted?.defaultPrevented) return Boolean(window.Turbo) && sending.matches("[aria-busy=true]");
    return isLeaving() && (answered() ?? answeredBefore) === answeredBefore;
  };

  const postsInThisWindow = ({target: form, submitter}) => {
    const setting = (name) => submitter?.getAttribute(`form${name}`) ?? form.getAttribute(name);
    const target = setting("target") ?? document.querySelector("base[target]")?.target;
    return setting("method")?.toLowerCase() === "post" && (!target || target === "_self");
  };

  const isTyping = (block) => block.contains(document.activeElement) &&
    document.activeElement.matches("input, textarea, select, [contenteditable]");

  // An update waits while the user types or clicks in its block, or sends one of the block's forms.
  const waiting = new Map();
  let retry;
  const flush = () => {
    clearTimeout(retry);
    for (const [block, html] of waiting) {
      if (block.isConnected && (isTyping(block) || block.contains(pressed ?? null) || isSending(block))) continue;
      waiting.delete(block);
      render(block, html);
    }
    if (waiting.size > 0) retry = setTimeout(flush, 100);
  };

  const listeners = new AbortController();
  const on = (type, listener) => addEventListener(type, listener, {capture: true, signal: listeners.signal});
  new MutationObserver((_, observer) => {
    if (!hasLeft()) return;
    observer.disconnect();
    listeners.abort();
    close();
  }).observe(document, {childList: true, subtree: true});

  let release;
  on("pointerdown", (event) => {
    clearTimeout(release);
    pressed = event.target;
  });
  for (const type of ["pointerup", "pointercancel", "contextmenu", "keyup"]) {
    on(type, () => {
      clearTimeout(release);
      release = setTimeout(() => (pressed = undefined), 350); // on a touch screen the click may come 300 ms later
    });
  }
  on("click", (event) => {
    pressed = undefined;
    forgetInput(event.target.closest?.(`${buttons}, a, [role=button], [onclick]`)); // its script may send the form
  });
  for (const type of ["submit", "formdata", "htmx:beforeRequest"]) on(type, (event) => forgetInput(event.target));
  on("input", ({target: field}) => {
    edited.add(field);
    if (!sending || field.form !== sending) return;
    // New input begins another entry, also if no answer was noticed. The entry gets the waiting update's new key.
    if ([...waiting.keys()].some((block) => isSending(block) && block.contains(field))) {
      for (const key of sending.querySelectorAll(keyInput)) key.value = newKey();
    }
    sending = undefined;
  });
  on("submit", (event) => {
    submitted = event;
    sending = postsInThisWindow(event) ? event.target : undefined;
    answeredBefore = answered();
  });
  on("visibilitychange", () => (document.hidden ? close() : open()));
  on("pagehide", () => {
    submitted = undefined;
    close(); // else the browser could not keep the page for the back button
  });
  on("pageshow", (event) => event.persisted && open());
  open();
})();
