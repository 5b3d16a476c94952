// Shows the page that the URL's fragment names.
import { showGroup } from "./group.js";
import { showGroups } from "./groups.js";
import { showOverview } from "./overview.js";
import { Page } from "./page.js";
import { showTopic } from "./topic.js";
import { showTopics } from "./topics.js";

let page = new Page();

function navigate() {
  page.close();
  page = new Page();
  document.querySelector("main")?.replaceChildren(page.element);
  const [, section = "", name = "", tab = ""] = location.hash.split("/");
  for (const item of document.querySelectorAll("[data-section]")) {
    item.ariaCurrent = item.getAttribute("data-section") === section ? "page" : null;
  }
  try {
    if (section === "") showOverview(page);
    else if (section === "topics" && name) showTopic(page, decodeURIComponent(name), tab);
    else if (section === "topics") showTopics(page);
    else if (section === "groups" && name) showGroup(page, decodeURIComponent(name));
    else if (section === "groups") showGroups(page);
    else page.start("Page not found");
  } catch (error) {
    page.start("Page not found");
    page.alert.show(error);
  }
}

addEventListener("hashchange", navigate);
navigate();
