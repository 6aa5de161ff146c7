// Keeps the live blocks of a page true: the elements with data-live="NAME" show the block NAME.
// It has one stream open while the page is seen, and misses nothing in between.
(() => {
  const {events, refused, last: first} = document.currentScript.dataset;
  let last = first; // the place up to which the blocks are true
  let stream, timer;
  let submitted; // the event of the last form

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
    const isLeaving = submitted && !submitted.defaultPrevented && performance.now() - submitted.timeStamp < 60000;
    if (isLeaving) later(reload, 2000);
    else if (refused === undefined) location.reload();
    else location.replace(events); // to reload the answer to a refused form would send the form again
  };

  const open = () => {
    if (document.hidden) return;
    close();
    const url = new URL(events || location.href, location.href);
    url.hash = "";
    url.searchParams.set("last", last);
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
        replace(element, html);
      }
    }
  };

  // All clients get the same block, but each copy of a form needs an idempotency key of its own.
  const newKey = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(36).padStart(7, "0")).join("");

  // A block in which the user is typing waits until the user leaves it.
  const waiting = new WeakMap();
  const replace = (element, html) => {
    const field = element.contains(document.activeElement) &&
      document.activeElement.matches("input, textarea, select, [contenteditable]");
    if (!field) {
      waiting.delete(element);
      element.innerHTML = html;
      for (const key of element.querySelectorAll('input[name="Idempotency-Key"]')) key.value = newKey();
      return;
    }
    if (!waiting.has(element)) {
      element.addEventListener("focusout", () => setTimeout(() => {
        const newest = waiting.get(element);
        waiting.delete(element);
        if (newest !== undefined) replace(element, newest);
      }), {once: true});
    }
    waiting.set(element, html);
  };

  document.addEventListener("visibilitychange", () => (document.hidden ? close() : open()));
  addEventListener("submit", (event) => {
    submitted = event;
  });
  addEventListener("pagehide", () => {
    submitted = undefined;
    close(); // else the browser could not keep the page for the back button
  });
  addEventListener("pageshow", (event) => event.persisted && open());
  open();
})();
