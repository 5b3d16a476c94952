// The dialogs that change a queue.
import { request, url } from "./api.js";
import { costNotice } from "./cost.js";
import { confirmByName, confirmLoss, dialog, div, field, fill, h, href, muted } from "./dom.js";
import { plural } from "./format.js";
import { creationDialog, keyValueLines } from "./topics.js";

/** @typedef {(outcome: string) => void} Report */

/** The records that a purge or redrive covers. @param {{end_offsets: number[], topic_id: string}} response */
const rangeOf = ({ end_offsets, topic_id }) => ({ end_offsets, topic_id });

export function createQueue() {
  const adopt = h("input", { type: "checkbox" });
  creationDialog("Create queue", "share.delivery.count.limit=10", async (queue) => {
    /** @type {{warnings: string[]}} */
    const { warnings } = await request("POST", url(["queues"]), { ...queue, adopt: adopt.checked });
    const open = async () => (location.hash = href("queues", queue.name));
    if (!warnings.length) await open();
    else dialog(`Adopted ${queue.name}`, warnings.map((warning) => div("notice warn", warning)), { label: "Open queue", submit: open });
  }, [h("label", { className: "check" }, adopt, "Adopt an existing topic, and turn its records into jobs")]);
}

/** Sends only what the user has edited, which keeps concurrent changes. @param {import("./queue.js").Queue} queue @param {Report} report */
export function editQueue(queue, report) {
  const lines = Object.entries(queue.configs).sort().map(([key, value]) => `${key}=${value}\n`).join("");
  const partitions = h("input", { type: "number", required: true, min: String(queue.partitions), value: String(queue.partitions) });
  const configs = h("textarea", { rows: 12, value: lines, spellcheck: false });
  const cost = costNotice(queue.name);
  const content = [
    field("Partitions", partitions),
    muted("Partitions cannot be removed. Adding some moves keys, so a key's new jobs can pass its older ones."),
    field("Configs, one KEY=VALUE per line", configs),
    muted("Topic configs and share.* group configs. Remove a line to restore its default."),
    cost.element,
  ];
  dialog(`Edit ${queue.name}`, content, {
    label: "Save",
    async submit() {
      const [before, after] = [lines, configs.value].map((text) => Object.fromEntries(keyValueLines(text)));
      const changes = Object.keys({ ...before, ...after }).filter((key) => before[key] !== after[key]).map((key) => ({ key, value: after[key] }));
      const grows = partitions.valueAsNumber !== queue.partitions;
      if (!changes.length && !grows) return;
      if (!(await cost.isAccepted(changes))) return false;
      await request("POST", url(["queues", queue.name, "alter"]), { changes, partitions: grows ? partitions.valueAsNumber : 0 });
      report("Saved the changes.");
    },
  });
}

/** @param {string} name @param {"job" | "dead letter"} kind @param {Report} report */
export function purgeQueue(name, kind, report) {
  const loss = ["This deletes all ", h("b", {}, `${kind}s of ${name}`), kind === "job" ? ", even those in progress. Its dead letters stay." : ". Its other jobs stay."];
  /** @param {object} fields */
  const purge = (fields) => request("POST", url(["queues", name, "purge"]), { dead_letters: kind !== "job", ...fields });
  /** Kept after an error, so that a retry spares newer records. @type {object | undefined} */
  let range;
  confirmLoss("Purge", "queue", name, loss, async () => {
    range ??= rangeOf(await purge({ dry_run: true }));
    const { purged } = await purge(range);
    report(`Purged ${plural(purged, kind)}.`);
  });
}

/** @param {string} name @param {Report} report */
export function redriveQueue(name, report) {
  const status = h("p", { role: "status", hidden: true });
  /** Kept after an error, so that a retry omits the jobs that have failed again. */
  let range = {};
  let redriven = 0;
  dialog(`Redrive ${name}`, [h("p", {}, "Publishes the current dead letters to the queue as new jobs. Closing this dialog stops it."), status], {
    label: "Redrive",
    async submit() {
      let done = false;
      while (!done && status.isConnected) {
        const step = await request("POST", url(["queues", name, "redrive"]), range);
        range = rangeOf(step);
        done = step.done;
        redriven += step.redriven;
        fill(status, `Redrove ${plural(redriven, "dead letter")} so far.`).hidden = false;
      }
      report(`Redrove ${plural(redriven, "dead letter")}${done ? "" : ", then stopped"}.`);
    },
  });
}

/** @param {string} name @param {import("./queue.js").LetterId} letter @param {Report} report */
export function retryLetter(name, { partition, offset }, report) {
  dialog(`Retry dead letter ${offset}`, [h("p", {}, `Publishes it to ${name} as a new job.`)], {
    label: "Retry",
    async submit() {
      const { redriven } = await request("POST", url(["queues", name, "redrive-dead-letter"]), { partition, offset });
      report(redriven ? `Retried dead letter ${offset}.` : `Dead letter ${offset} was already retried or deleted.`);
    },
  });
}

/** @param {string} name @param {import("./queue.js").LetterId} letter @param {Report} report */
export function deleteLetter(name, { partition, offset }, report) {
  dialog(`Delete dead letter ${offset}`, [h("p", {}, "Its job can never be retried afterwards.")], {
    label: "Delete",
    className: "danger",
    async submit() {
      const { cancelled } = await request("POST", url(["queues", name, "cancel"]), { partition, offset, dead_letter: true });
      report(cancelled ? `Deleted dead letter ${offset}.` : `Dead letter ${offset} was already retried or deleted.`);
    },
  });
}

/** @param {string} name */
export function deleteQueue(name) {
  confirmByName("queue", name, "all its jobs, dead letters and configs", async () => {
    await request("DELETE", url(["queues", name]));
    location.hash = "#/queues";
  });
}
