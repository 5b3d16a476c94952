// Shows the page that the URL's fragment names.
import { Alert, button, fill, h } from "./dom.js";
import { showGroup } from "./group.js";
import { showGroups } from "./groups.js";
import { showKeys } from "./keys.js";
import { isLoggedIn, logOut } from "./login.js";
import { showMirrors } from "./mirrors.js";
import { showOverview } from "./overview.js";
import { Page } from "./page.js";
import { showQueueOrGroup, showQueues } from "./queues.js";
import { showSecurity } from "./security.js";
import { showTopic } from "./topic.js";
import { showTopics } from "./topics.js";
import { showTransactions } from "./transactions.js";
import { loadUser, user } from "./user.js";

const USER_POLL_MS = 5000;

/** @type {Map<string, [list: (page: Page) => void, item?: (page: Page, name: string, tab: string) => void]>} */
const SECTIONS = new Map([
  ["", [showOverview]],
  ["topics", [showTopics, showTopic]],
  ["groups", [showGroups, showGroup]],
  ["queues", [showQueues, showQueueOrGroup]],
  ["transactions", [showTransactions]],
  ["keys", [showKeys]],
  ["mirrors", [showMirrors]],
  ["security", [showSecurity]],
]);

let page = new Page();
let shownPrincipal = "";

function navigate() {
  page.close();
  page = new Page();
  document.querySelector("main")?.replaceChildren(page.element);
  const [, section = "", name = "", tab = ""] = location.hash.split("/");
  for (const item of document.querySelectorAll("[data-section]")) {
    item.ariaCurrent = item.getAttribute("data-section") === section ? "page" : null;
  }
  try {
    const [list, item] = SECTIONS.get(section) ?? [];
    if (name && item) item(page, decodeURIComponent(name), tab);
    else if (list) list(page);
    else page.start("Page not found");
  } catch (error) {
    page.start("Page not found");
    page.alert.show(error);
  }
  // On a page that polls nothing else, this also notices a dead node and an expired login.
  page.poll(showUser, new Alert(), USER_POLL_MS);
}

async function showUser() {
  await loadUser();
  const { principal } = user;
  if (principal === shownPrincipal) return;
  if (shownPrincipal) navigate(); // the page holds the previous user's data and denials
  shownPrincipal = principal;
  const element = document.querySelector("#user");
  if (element && principal !== "User:ANONYMOUS") {
    fill(element, h("span", {}, principal.replace(/^User:/, "")), isLoggedIn() && button("Log out", logOut, "link"));
  }
}

// The login comes first, so that only one request is refused. The page reports any other failure.
await showUser().catch(() => {});
addEventListener("login", () => showUser().catch(() => {}));
addEventListener("hashchange", navigate);
navigate();
