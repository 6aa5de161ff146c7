// The photo and the chat of an order's page.
/* global edri */

const photo = /** @type {HTMLFormElement} */ (document.querySelector("#photo"));
const chat = /** @type {HTMLFormElement} */ (document.querySelector("#chat"));
const log = /** @type {HTMLElement} */ (chat.querySelector("[role=log]"));

/** @type {(form: HTMLFormElement, text: string) => void} */
const tell = (form, text) => form.querySelector("output")?.replaceChildren(text);

// The form works without this script too. With it, an upload is repeated until a gateway answers. The form's
// idempotency key makes all tries one request.
photo.addEventListener("submit", async (event) => {
  event.preventDefault();
  const body = new FormData(photo);
  for (tell(photo, "Uploading …"); ; await new Promise((resume) => setTimeout(resume, 1000))) {
    const answer = await fetch(photo.action, {method: "POST", body}).catch(() => undefined);
    if (answer?.ok) return location.assign(answer.url);
    if (answer?.status === 413) return tell(photo, "That photo is too large. The limit is 20 MiB.");
    if (answer && ![502, 503, 504].includes(answer.status)) return photo.submit(); // the page shows why
    tell(photo, "The shop does not answer. Trying again …");
  }
});

/** @type {(className: string, text: string) => HTMLElement} */
const addBubble = (className, text) => log.appendChild(Object.assign(document.createElement("p"), {className, textContent: text}));

/** @type {(line: {question?: string, word?: string}) => void} */
const show = ({question, word}) => {
  if (word === undefined) {
    addBubble("question", question ?? "");
    addBubble("answer", "");
  } else {
    log.lastElementChild?.append(`${word} `);
  }
  log.scrollTop = log.scrollHeight;
};

// The tunnel opens with the first question. After a reload, it sends the whole conversation again.
const path = chat.dataset.tunnel ?? "";
/** @type {{send: (message: unknown) => void} | undefined} */
let tunnel;

/** @type {() => {send: (message: unknown) => void}} */
const open = () => {
  sessionStorage.setItem(path, "open");
  return edri.tunnel(path, {
    remember: true,
    onmessage: show,
    onconnection: (/** @type {boolean} */ connected) => tell(chat, connected ? "" : "Reconnecting …"),
    onclose: () => {
      tunnel = undefined;
      sessionStorage.removeItem(path);
      tell(chat, "This chat has ended. Your next question begins a new one.");
    },
  });
};

if (sessionStorage.getItem(path)) tunnel = open();

chat.addEventListener("submit", (event) => {
  event.preventDefault();
  tunnel ??= open();
  tunnel.send({text: new FormData(chat).get("text")});
  chat.reset();
});
