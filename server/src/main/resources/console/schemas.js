// A topic's subjects in the schema registry, whose routes and errors are Confluent's.
import { send, TIMEOUT_MS, url } from "./api.js";
import { diff } from "./diff.js";
import { Alert, card, div, field, fill, h, muted } from "./dom.js";
import { indent } from "./payload.js";

/** @import {Page} from "./page.js" */
/** @typedef {{version: number, id: number, schemaType?: string, schema: string, references?: {name: string, subject: string, version: number}[]}} Version */

const SUBJECT_NOT_FOUND = 40401;

/** Returns undefined if there is no such subject. @param {string[]} path @param {Record<string, string>} [query] */
export async function registry(path, query) {
  const response = await send(url(["..", ...path], query), {}, TIMEOUT_MS);
  const body = await response.json();
  if (response.ok) return body;
  if (body.error_code !== SUBJECT_NOT_FOUND) throw new Error(body.message ?? body.error.message);
}

/** @param {Page} page @param {string} topic */
export function showSchemas(page, topic) {
  for (const subject of [`${topic}-value`, `${topic}-key`]) {
    const [alert, content] = [new Alert(), div("stack")];
    page.add(card(subject, div("stack", alert.element, content)));
    showSubject(subject, content, alert).catch((error) => alert.show(error));
  }
}

/** @param {string} subject @param {HTMLElement} content @param {Alert} alert */
async function showSubject(subject, content, alert) {
  /** @type {number[] | undefined} */
  const numbers = await registry(["subjects", subject, "versions"]);
  if (!numbers?.length) {
    fill(content, muted("No schema is registered. Add one with flotilla schemas --register."));
    return;
  }
  const { compatibilityLevel } = await registry(["config", subject], { defaultToGlobal: "true" });
  const versions = () => fill(h("select"), ...numbers.toReversed().map((number) => h("option", {}, number)));
  const [shown, base] = [versions(), versions()];
  const [facts, texts] = [muted(""), div("columns schema")];
  const comparison = Object.assign(field("Compare with", base), { hidden: numbers.length === 1 });
  fill(content, div("row", field("Version", shown), comparison, facts), texts);

  async function load() {
    const chosen = [shown.value, base.value];
    alert.show(null);
    /** @type {(Version | undefined)[]} */
    const [version, other] = await Promise.all(chosen.map((number) => registry(["subjects", subject, "versions", number])));
    if (chosen[0] !== shown.value || chosen[1] !== base.value) return;
    if (!version || !other) throw new Error(`${subject} has been deleted.`);
    fill(facts, `${version.schemaType ?? "AVRO"} schema ${version.id} · compatibility ${compatibilityLevel}`);
    fill(
      texts,
      div("", h("h3", {}, `Version ${version.version}`), h("pre", {}, text(version))),
      other.version !== version.version && div("", h("h3", {}, `Changes from version ${other.version}`), diff(text(other), text(version))),
    );
  }
  base.onchange = () => load().catch((error) => (fill(texts), fill(facts), alert.show(error)));
  shown.onchange = () => {
    base.selectedIndex = Math.min(shown.selectedIndex + 1, numbers.length - 1);
    base.dispatchEvent(new Event("change"));
  };
  shown.dispatchEvent(new Event("change"));
}

/** The references are part of the text, because two versions may differ only in them. @param {Version} version */
function text({ schema, references = [] }) {
  const lines = references.map(({ name, subject, version }) => `// ${name} is version ${version} of ${subject}\n`);
  return lines.join("") + (indent(schema, Infinity) || schema.trimEnd());
}
