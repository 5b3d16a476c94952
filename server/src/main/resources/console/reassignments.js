import { get } from "./api.js";
import { Alert, card, div, fill, h, link, muted } from "./dom.js";
import { bytes, plural } from "./format.js";
import { Table } from "./table.js";

/** @typedef {{topic: string, partition: number, replicas: number[], target: number[], adding: number[], total_bytes?: number, copied_bytes?: number}} Move */

/** A card that is hidden unless partitions are being reassigned. @param {import("./page.js").Page} page */
export function reassignments(page) {
  const summary = h("p", { className: "muted" });
  /** @type {Table<Move>} */
  const table = new Table(
    [
      ["Topic", (move) => link("topics", move.topic)],
      ["Partition", (move) => move.partition],
      ["From brokers", (move) => move.replicas.filter((id) => !move.adding.includes(id)).join(", ")],
      ["To brokers", (move) => move.target.join(", ")],
      ["Copied", progress],
    ],
    "",
    10,
  );
  const element = Object.assign(card("Reassignments", summary, table.element), { hidden: true });
  page.poll(async () => {
    /** @type {{reassignments: Move[]}} */
    const { reassignments: moves } = await get(["cluster", "reassignments"]);
    const left = moves.reduce((sum, move) => sum + (move.total_bytes ?? 0) - (move.copied_bytes ?? 0), 0);
    element.hidden = !moves.length;
    fill(summary, `${plural(moves.length, "partition")} moving, with ${bytes(left)} left to copy.`);
    table.show(moves);
  }, new Alert());
  return element;
}

/** @param {Move} move */
function progress({ total_bytes: max, copied_bytes: value = 0 }) {
  if (max === undefined) return muted("the leader is down");
  return max ? div("row centered", h("progress", { max, value }), `${bytes(value)} of ${bytes(max)}`) : muted("nothing to copy");
}
