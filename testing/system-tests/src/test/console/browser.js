// Drives the console in Chromium for the tests of one file. Screenshots go to target/console.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { after, afterEach } from "node:test";
import { chromium } from "playwright-core";
import { eventually, ROOT, TIMEOUT_MS } from "./cluster.js";

export const MARKUP = `<img src=x onerror="alert(1)"></td><b id=injected>'&amp;/#?`;
const DESKTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 844 };

const problems = [];
const executablePath = execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
const browser = await chromium.launch({ executablePath, args: ["--disable-quic"] });

/** @type {import("playwright-core").Page} */
export let page;

/**
 * Replaces the page by one that has no stored state.
 * @param {import("playwright-core").BrowserContextOptions} options
 * @param {boolean} keepPrevious leaves the previous page open, for the caller to close
 */
export async function newPage(options = {}, keepPrevious = false) {
  if (!keepPrevious) await page?.close();
  page = await browser.newPage({ viewport: DESKTOP, ...options });
  page.setDefaultTimeout(TIMEOUT_MS / 2);
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("dialog", (dialog) => problems.push(`a script ran: ${dialog.message()}`));
  page.on("request", (request) => request.url().includes("//127.0.0.1:") || problems.push(request.url()));
}

/** @param {string | RegExp} text */
export async function see(text) {
  try {
    await page.getByText(text).filter({ visible: true }).first().waitFor();
  } catch (cause) {
    throw new Error(`${text} did not appear in: ${(await page.locator("body").innerText()).slice(0, 2000)}`, { cause });
  }
}

/** Prefers the button of an open dialog. @param {string} name */
export async function click(name) {
  const scope = (await page.locator("dialog[open]").count()) ? page.locator("dialog[open]") : page;
  await scope.getByRole("button", { name, exact: true }).first().click();
}
/** @param {string} label */
export const field = (label) => page.getByLabel(label, { exact: true }).last();
export const rows = () => page.locator("tbody tr");
/** @param {string | RegExp} text */
export const row = (text) => rows().filter({ hasText: text }).first();
/** @param {number} count */
export const seeRows = (count) => eventually(async () => assert.equal(await rows().count(), count));
export const dialogClosed = () => page.locator("dialog").waitFor({ state: "detached" });

/** Takes screenshots at both widths, and checks that nothing scrolls sideways. @param {string} name */
export async function shoot(name) {
  for (const [viewport, suffix] of [[PHONE, "-phone"], [DESKTOP, ""]]) {
    await page.setViewportSize(viewport);
    await page.screenshot({ path: join(ROOT, `target/console/${name}${suffix}.png`) });
    const overflowing = await page
      .locator("html, dialog, .card")
      .evaluateAll((all) => all.filter((box) => box.scrollWidth > box.clientWidth + 1).map((box) => box.textContent.slice(0, 80)));
    assert.deepEqual(overflowing, [], `${name} at ${viewport.width} px`);
  }
}

afterEach(async () => {
  assert.equal(await page.locator("#injected, main img, dialog img, #user img").count(), 0);
  assert.deepEqual(problems.splice(0), []);
});

after(() => browser.close());
