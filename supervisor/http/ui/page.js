// What is nicer with a script: buttons that copy commands, and pages that renew themselves when something happens. All is there
// without it.
"use strict";

const RENEW_MS = 5000;   // Not more often, however much happens;
const ANYWAY_MS = 60000; // and so often even if nothing does: time goes by, and a session ends.

let source = null;
let timer = null;
let renewed = Date.now();

function addButtons(where) {
  for (const command of where.querySelectorAll(".command")) {
    const button = document.createElement("button");
    button.type = "button";
    button.className = "copy";
    button.textContent = "Copy";
    button.setAttribute("aria-label", "Copy: " + command.textContent);
    button.addEventListener("click", async () => {
      try {
        await navigator.clipboard.writeText(command.textContent);
        button.textContent = "Copied";
      } catch {
        getSelection().selectAllChildren(command); // Without TLS there is no clipboard.
        button.textContent = "Selected";
      }
    });
    command.after(button);
  }
  for (const time of where.querySelectorAll("time")) {
    time.title = new Date(time.dateTime).toLocaleString([], {dateStyle: "medium", timeStyle: "long"});
  }
}

// Somebody who marks text or types would lose it.
function isInUse(main) {
  const selection = getSelection();
  return document.activeElement instanceof HTMLInputElement || !selection.isCollapsed && main.contains(selection.anchorNode);
}

function replace(main, fresh) {
  const places = "a, button, input";
  const at = [...main.querySelectorAll(places)].indexOf(document.activeElement);
  addButtons(fresh);
  main.replaceChildren(...fresh.childNodes);
  if (at >= 0) {
    main.querySelectorAll(places)[at]?.focus({preventScroll: true}); // Who goes by keys stays where he was.
  }
}

async function renew() {
  const main = document.querySelector("main");
  renewed = Date.now();
  plan(ANYWAY_MS);
  if (document.hidden) {
    return;
  }
  try {
    const answer = await fetch(location.href);
    if (answer.redirected) {
      location.assign(answer.url); // The session has ended, and what it showed goes from the screen.
    } else if (answer.ok && !isInUse(main)) {
      const next = new DOMParser().parseFromString(await answer.text(), "text/html");
      replace(main, next.querySelector("main"));
      document.querySelector("footer p").replaceWith(next.querySelector("footer p"));
    }
  } catch {
    // The node is away: what it said last stands, with its time.
  }
}

function plan(ms) {
  clearTimeout(timer);
  timer = setTimeout(renew, ms);
}

function happened() {
  plan(Math.max(0, renewed + RENEW_MS - Date.now()));
}

// A browser has few connections for each node: only the page that is looked at keeps one.
function listen() {
  if (document.hidden && source !== null) {
    source.close();
    source = null;
  } else if (!document.hidden && source === null) {
    source = new EventSource(document.querySelector("main").dataset.live);
    source.onmessage = happened;
    happened();
  }
}

addButtons(document);
if (document.querySelector("main[data-live]") !== null) {
  document.addEventListener("visibilitychange", listen);
  plan(ANYWAY_MS);
  listen();
}
