import { get, isDenial } from "./api.js";
import { Alert, badge, card, div, fill, h, muted } from "./dom.js";

/** @typedef {"NOT_USED" | "HEALTHY" | "UNKNOWN" | "DEGRADED" | "UNAVAILABLE"} Status */
/** @typedef {{status: Status, summary: string, count: number, details: string[], remedy: string}} Finding */
/** @typedef {{status: Status, summary: string, checks: {name: string, status: Status}[], findings: Finding[]}} Health */

/** Each poll asks every node. */
const POLL_MS = 5000;

/** @type {Record<Status, import("./dom.js").Tone>} */
const TONES = { NOT_USED: "muted", HEALTHY: "good", UNKNOWN: "warn", DEGRADED: "warn", UNAVAILABLE: "bad" };

/** The verdict of `flotilla cluster health`, with its findings. @param {import("./page.js").Page} page */
export function health(page) {
  const alert = new Alert();
  const element = div("stack");
  let shown = "";
  page.poll(
    async () => {
      /** @type {Health} */
      const report = await get(["cluster", "health"]).catch((error) => {
        shown = "";
        fill(element, isDenial(error) && muted("Seeing the cluster's health needs Describe on the cluster."));
        throw error;
      });
      // Redrawing would end a selection, as of a command that the user is copying.
      if (shown === JSON.stringify(report)) return;
      shown = JSON.stringify(report);
      const checks = report.checks.map(({ name, status }) => badge(TONES[status], status === "HEALTHY" ? name : `${name}: ${status.toLowerCase().replace("_", " ")}`));
      fill(
        element,
        h("p", { role: "status", className: `notice ${TONES[report.status]}` }, report.summary),
        div("row", ...checks),
        report.findings.length > 0 && card("Findings", div("stack findings", ...report.findings.map(finding))),
      );
    },
    alert,
    POLL_MS,
  );
  return div("stack", element, alert.element);
}

/** @param {Finding} finding */
function finding({ status, summary, count, details, remedy }) {
  const lines = count > details.length ? [...details, `and ${count - details.length} more`] : details;
  return div("", h("b", { className: status === "HEALTHY" ? "" : TONES[status] }, summary), h("ul", {}, ...lines.map((line) => h("li", {}, line))), muted(remedy));
}
