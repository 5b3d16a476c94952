// The dialogs that change a queue or a share group.
import { ApiError, request, url } from "./api.js";
import { costNotice } from "./configs.js";
import { confirmDeletion } from "./deletion.js";
import { announce, confirmLoss, dialog, div, field, fill, h, href, muted } from "./dom.js";
import { plural } from "./format.js";
import { creationDialog, keyValueLines } from "./topics.js";

/** @import {Letter, Queue} from "./queue.js" */
/** @typedef {(outcome: string) => void} Report */

const FILTER = "share.filter";
const FILTER_CHANGE = "Records that were skipped under an earlier filter are not delivered later. An empty filter selects every record.";

/**
 * The records that a purge or redrive covers.
 * @param {{end_offsets: number[], topic_id: string, source_end_offsets?: number[], source_topic_id?: string}} response
 */
const rangeOf = ({ end_offsets, topic_id, source_end_offsets, source_topic_id }) => ({ end_offsets, topic_id, source_end_offsets, source_topic_id });

const filterInput = (value = "") => h("textarea", { rows: 2, value, placeholder: "none; for example region = 'eu'", spellcheck: false });

/** @param {{name: string} & Record<string, unknown>} queue */
async function create(queue) {
  /** @type {{created: boolean, adopted: boolean, warnings: string[]}} */
  const { created, adopted, warnings } = await request("POST", url(["queues"]), queue);
  const verb = adopted ? "Adopted" : "Created";
  const open = async () => (location.hash = href("queues", queue.name));
  announce(created ? `${verb} queue ${queue.name}.` : `Queue ${queue.name} already exists.`);
  if (!warnings.length) await open();
  else dialog(created ? `${verb} ${queue.name}` : queue.name, warnings.map((warning) => div("notice warn", warning)), { label: "Open queue", submit: open });
}

/** @param {string} topic the source that the form starts with */
export function createQueue(topic = "") {
  const adopt = h("input", { type: "checkbox" });
  const source = h("input", { placeholder: "none", value: topic });
  const filter = filterInput();
  const fromBeginning = h("input", { type: "checkbox" });
  const cost = costNotice("queues");
  const options = [
    h("label", { className: "check", hidden: topic !== "" }, adopt, "Adopt an existing topic, and turn its records into jobs"),
    field("Source topic", source),
    field("Filter", filter),
    h("label", { className: "check" }, fromBeginning, "Start from the beginning of the source"),
    muted("The source's new records that match the filter become jobs. Partitions then applies only to redriven jobs, and defaults to 1."),
    cost.element,
  ];
  creationDialog("Create queue", "share.delivery.count.limit=10", async (queue) => {
    const binding = { source: source.value.trim(), filter: filter.value.trim(), from_beginning: fromBeginning.checked };
    const limits = Object.entries(adopt.checked ? queue.configs : {}).filter(([key]) => /^(retention|cleanup|trash)\./.test(key));
    const accepted = await cost.isAccepted(queue.name, limits.map(([key, value]) => ({ key, value }))).catch((error) => {
      if (error instanceof ApiError && error.reason === "UNKNOWN_TOPIC_OR_PARTITION") return true;
      throw error;
    });
    return accepted && create({ ...queue, ...binding, adopt: adopt.checked });
  }, options);
}

/** @param {string} group @param {string} source the one topic that it reads @param {string} filter */
export function bindGroup(group, source, filter) {
  const effect = `The group becomes a queue that is bound to ${source}. It keeps its progress and its filter, and its failed jobs go to ${group}.dlq.`;
  dialog(`Make ${group} a queue`, [h("p", {}, effect), muted(`On a secure cluster, first allow its workers Read on topic ${group}.`)], {
    label: "Create",
    submit: () => create({ name: group, source, filter }),
  });
}

/** @param {string} group @param {string} current @param {Report} report */
export function editFilter(group, current, report) {
  const filter = filterInput(current);
  const before = filter.value;
  dialog(`Edit the filter of ${group}`, [field("Filter", filter), muted(FILTER_CHANGE)], {
    label: "Save",
    async submit() {
      if (filter.value === before) return;
      await request("POST", url(["groups", group, "configs"]), { changes: [{ key: FILTER, value: filter.value.trim() || undefined }] });
      report(`Saved the filter of ${group}.`);
    },
  });
}

/** Sends only what the user has edited, which keeps concurrent changes. @param {Queue} queue @param {Report} report */
export function editQueue(queue, report) {
  // A filter can span lines, and the source never changes.
  const editable = Object.entries(queue.configs).filter(([key]) => key !== FILTER && key !== "share.source.topic");
  const filter = filterInput(queue.filter);
  const filterBefore = filter.value;
  const lines = editable.sort().map(([key, value]) => `${key}=${value}\n`).join("");
  const partitions = h("input", { type: "number", required: true, min: String(queue.partitions), value: String(queue.partitions) });
  const configs = h("textarea", { rows: 12, value: lines, spellcheck: false });
  const cost = costNotice("queues");
  const content = [
    ...(queue.source || queue.filter ? [field("Filter", filter), muted(FILTER_CHANGE)] : [muted("Only a queue that was created with a source topic can have a filter.")]),
    field("Partitions", partitions),
    Boolean(queue.source) && muted(`These hold only the jobs that are redriven, or published to ${queue.name}. The others stay in the partitions of ${queue.source}.`),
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
      if (filter.value !== filterBefore) changes.push({ key: FILTER, value: filter.value.trim() || undefined });
      const grows = partitions.valueAsNumber !== queue.partitions;
      if (!changes.length && !grows) return;
      if (!(await cost.isAccepted(queue.name, changes))) return false;
      await request("POST", url(["queues", queue.name, "alter"]), { changes, partitions: grows ? partitions.valueAsNumber : 0 });
      report(`Saved the changes to ${queue.name}.`);
    },
  });
}

/** @param {string} name @param {"job" | "dead letter"} kind @param {Report} report @param {Queue} [shown] */
export function purgeQueue(name, kind, report, shown) {
  const [source, topic_id] = kind === "job" ? [shown?.source, shown?.topic_id] : ["", shown?.dead_letter_topic_id];
  const loss = ["This deletes all ", h("b", {}, `${kind}s of ${name}`), kind === "job" ? ", even those in progress. Its dead letters stay." : ". Its other jobs stay."];
  if (source) loss.push(` Other readers of ${source} keep their records.`);
  /** @param {object} fields */
  const purge = (fields) => request("POST", url(["queues", name, "purge"]), { dead_letters: kind !== "job", ...fields });
  /** Kept after an error, so that a retry spares newer records. @type {object | undefined} */
  let range;
  confirmLoss("Purge", "queue", name, loss, async () => {
    range ??= rangeOf(await purge({ dry_run: true, topic_id }));
    const { purged } = await purge(range);
    report(`Purged ${plural(purged, kind)}.`);
  });
}

/** @param {string} name @param {Report} report @param {Queue} [shown] */
export function redriveQueue(name, report, shown) {
  const status = h("p", { role: "status", hidden: true });
  /** Kept after an error, so that a retry omits the jobs that have failed again. @type {object} */
  let range = { topic_id: shown?.dead_letter_topic_id };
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

/** @param {string} name @param {Letter} letter @param {Report} report */
export function retryLetter(name, { partition, offset, topic_id }, report) {
  dialog(`Retry dead letter ${offset}`, [h("p", {}, `Publishes it to ${name} as a new job.`)], {
    label: "Retry",
    async submit() {
      const { redriven } = await request("POST", url(["queues", name, "redrive-dead-letter"]), { partition, offset, topic_id });
      report(redriven ? `Retried dead letter ${offset}.` : `Dead letter ${offset} was already retried or deleted.`);
    },
  });
}

/** @param {string} name @param {Letter} letter @param {Report} report */
export function deleteLetter(name, { partition, offset, topic_id }, report) {
  dialog(`Delete dead letter ${offset}`, [h("p", {}, "Its job can never be retried afterwards.")], {
    label: "Delete",
    className: "danger",
    async submit() {
      const { cancelled } = await request("POST", url(["queues", name, "cancel"]), { partition, offset, topic_id, dead_letter: true });
      report(cancelled ? `Deleted dead letter ${offset}.` : `Dead letter ${offset} was already retried or deleted.`);
    },
  });
}

/** @param {string} name @param {string} source if the queue is bound */
export function deleteQueue(name, source = "") {
  confirmDeletion("queue", name, `all its jobs, dead letters and configs${source && `, but not topic ${source}. The trash does not keep which records of ${source} are unfinished jobs`}`, async () => {
    await request("DELETE", url(["queues", name]));
    location.hash = "#/queues";
  });
}
