// The page of a share group, and the parts that a queue's page shares with it.
import { get, request, url } from "./api.js";
import { Chart } from "./chart.js";
import { announce, badge, button, card, div, fill, h, href, link, muted, stat } from "./dom.js";
import { compact, count, duration, known, total } from "./format.js";
import { bindGroup, editFilter } from "./queue-dialogs.js";
import { redrive, retryFailed } from "./redrive.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @typedef {"locked" | "waiting" | "redelivered" | "dead_lettering" | "dead_lettered" | "dropped" | "lost" | "purged" | "skipped" | "unreadable"} Counter */
/** @typedef {{topic: string, partition: number, start_offset: number, end_offset?: number, full: boolean, depth?: number, oldest_age_ms?: number} & Record<Counter, number>} SharePartition */
/** @typedef {{partitions: SharePartition[], warnings: string[], dead_letter_topic?: string, filter?: string}} ShareGroup */
/** @typedef {{depth?: number, oldest_age_ms?: number, locked: number, waiting: number, dead_letters?: number, warnings: string[]}} Summary */

/** @type {[Counter, string, import("./dom.js").Tone][]} */
const OUTCOMES = [
  ["dead_lettering", "Waiting for a dead letter or a retry", "warn"],
  ["unreadable", "Unreadable by the filter, in total", "warn"],
  ["dropped", "Dropped for lack of a dead-letter topic", "bad"],
  ["lost", "Deleted from the topic before they were processed", "bad"],
  ["purged", "Purged", "muted"],
];

const NO_DEAD_LETTER_TOPIC =
  "The group has no dead-letter topic, so a record that is unreadable or out of attempts waits for a retry. Unless its topic is retained for the group, " +
  "a record is dropped if it is rejected, expires, or fails in a group without a filter that only Kafka's consumers use. " +
  "To dead-letter them all, set the group's errors.deadletterqueue.topic.name.";

/** The first that matches names a warning of the broker. @type {[RegExp, string][]} */
const WARNING_KINDS = [
  [/^delivery is paused/, "paused"],
  [/^\d+ failed records? waits? /, "failed records"],
  [/^partition .* full, /, "full"],
];

/** @param {string} warning */
export const warningKind = (warning) => WARNING_KINDS.find(([pattern]) => pattern.test(warning))?.[1] ?? "misconfigured";

/** One for each kind of warning. A queue's listing says `paused` even if the queue cannot be described. @param {{paused?: boolean, warnings?: string[]}} group */
export const stateBadges = ({ paused, warnings = [] }) => [...new Set([...(paused ? ["paused"] : []), ...warnings.map(warningKind)])].map((kind) => badge("warn", kind));

/** @param {SharePartition[]} partitions @param {Counter} counter */
export const sum = (partitions, counter) => partitions.reduce((all, partition) => all + partition[counter], 0);

/** Unlike a queue's, its dead letters include those that were redriven. @param {ShareGroup} group @returns {Summary} */
export const summarize = ({ partitions, warnings }) => ({
  depth: !partitions.length && missingAcls("TOPIC") ? undefined : total(partitions.map(({ depth }) => depth)),
  oldest_age_ms: partitions.reduce((oldest, partition) => Math.max(oldest, partition.oldest_age_ms ?? 0), 0),
  locked: sum(partitions, "locked"),
  waiting: sum(partitions, "waiting"),
  dead_letters: sum(partitions, "dead_lettered"),
  warnings,
});

/** @param {number | undefined} depth @param {number | undefined} ageMs */
export const age = (depth, ageMs) => (depth === 0 ? "none" : ageMs ? duration(ageMs) : depth ? "not due yet" : "unknown");

/** A share group's warnings, counts and partitions. */
export class Progress {
  #warnings = div("stack");
  #stats = div("stats");
  #failures = div("stack");
  #chart = new Chart(["Records"], compact);
  #shown = "";
  /** @type {Table<SharePartition>} */
  #table = new Table(
    [
      ["Topic", (row) => link("topics", row.topic)],
      ["Partition", (row) => row.partition, "number"],
      ["Start offset", (row) => row.start_offset, "number"],
      ["Depth", (row) => known(row.depth), "number"],
      ["Oldest record", (row) => age(row.depth, row.oldest_age_ms), "number"],
      ["In progress", (row) => count(row.locked), "number"],
      ["Delayed", (row) => count(row.waiting), "number"],
      ["Redelivered", (row) => count(row.redelivered), "number"],
      ["Dead-lettered", (row) => count(row.dead_lettered), "number"],
    ],
    "The group has read no partition yet.",
  );
  totals = div("stack", this.#warnings, this.#stats, div("columns", card("Depth", this.#chart.element), card("Failed and removed records", this.#failures)));
  partitions = card("Partitions", this.#table.element);

  /** @param {string} deadLettersLabel */
  constructor(deadLettersLabel) {
    this.deadLettersLabel = deadLettersLabel;
    this.#table.caveat = () => missingAcls("TOPIC");
  }

  /** @param {Summary} summary @param {SharePartition[]} partitions @param {string | undefined} deadLetterTopic */
  show(summary, partitions, deadLetterTopic) {
    fill(
      this.#stats,
      stat("Depth, records", known(summary.depth)),
      stat("Oldest record", age(summary.depth, summary.oldest_age_ms)),
      stat("In progress", count(summary.locked)),
      stat("Delayed", count(summary.waiting)),
      stat(this.deadLettersLabel, known(summary.dead_letters), summary.dead_letters ? "warn" : ""),
    );
    const counts = OUTCOMES.map(([counter]) => sum(partitions, counter));
    const shown = JSON.stringify([summary.warnings, deadLetterTopic, counts]);
    if (shown !== this.#shown) {
      this.#shown = shown;
      fill(this.#warnings, ...summary.warnings.map((warning) => div("notice warn", h("b", {}, "Warning: "), warning)));
      fill(this.#failures, destination(deadLetterTopic), ...OUTCOMES.map(([, label, tone], i) => counts[i] > 0 && div(tone, `${label}: ${count(counts[i])}`)));
    }
    if (summary.depth !== undefined) this.#chart.add([summary.depth]);
    this.#table.show(partitions);
  }
}

/** @param {string | undefined} topic */
function destination(topic) {
  if (topic === undefined) return muted("Seeing the dead-letter topic needs DescribeConfigs on the group.");
  if (topic === "") return div("notice warn", NO_DEAD_LETTER_TOPIC);
  return div("", "Failed records go to ", h("a", { href: href("topics", topic, "records") }, topic), ".");
}

/** The records that a group or a bound queue takes. The card is hidden if it takes all those of its own topics. */
export class Routing {
  #source = div("");
  #filter = h("pre");
  #denied = muted("Seeing the filter, if there is one, needs DescribeConfigs on the group.");
  #skipped = div("");
  #shown = "";
  element = Object.assign(card("Routing", div("stack", this.#source, this.#filter, this.#denied, this.#skipped)), { hidden: true });

  /** @param {{source?: string, filter?: string}} group @param {SharePartition[]} partitions @param {boolean} seesConfigs */
  show({ source = "", filter = "" }, partitions, seesConfigs) {
    const skipped = sum(partitions, "skipped");
    this.#denied.hidden = seesConfigs;
    this.element.hidden = seesConfigs && !source && !filter && skipped === 0;
    fill(this.#skipped, `Skipped records: ${count(skipped)}`).hidden = !filter && skipped === 0;
    // Replacing the text would clear a selection.
    const shown = JSON.stringify([source, filter]);
    if (shown === this.#shown) return;
    this.#shown = shown;
    fill(this.#source, "Bound to topic ", link("topics", source), !!filter && ", with the filter:").hidden = !source;
    fill(this.#filter, filter).hidden = !filter;
  }
}

/** Confirms a change, and shows its effect. @param {import("./page.js").Page} page */
export const reporter = (page) => (/** @type {string} */ outcome) => (announce(outcome), page.refresh());

/** @param {string} name @param {(paused: boolean) => Promise<unknown>} send @param {(outcome: string) => void} report */
export function pauseControls(name, send, report) {
  /** @param {string} label @param {boolean} paused @param {string} done */
  const control = (label, paused, done) =>
    button(label, () => send(paused).then(() => report(done), (error) => announce(`${label} ${name}: ${error.message}`, "bad")), paused ? "" : "primary");
  const pause = control("Pause", true, `Paused ${name}. Its workers get no more jobs, and failures use up no attempts.`);
  const resume = control("Resume", false, `Resumed ${name}.`);
  const state = badge("warn", "paused");
  state.hidden = pause.hidden = resume.hidden = true;
  /** @param {boolean} paused */
  function show(paused) {
    pause.hidden = paused;
    state.hidden = resume.hidden = !paused;
  }
  return { element: div("row centered", state, pause, resume), show };
}

/** Returns the function that loads the page. @param {import("./page.js").Page} page @param {string} name @param {HTMLElement} actions */
export function showShareGroup(page, name, actions) {
  let deadLetterTopic = "";
  const progress = new Progress("Dead-lettered");
  const routing = new Routing();
  const report = reporter(page);
  /** @param {boolean} paused */
  const setPaused = (paused) => request("POST", url(["groups", name, "configs"]), { changes: [{ key: "share.paused", value: paused ? "true" : undefined }] });
  const pause = pauseControls(name, setPaused, report);
  const retry = button("Retry failed records", () => retryFailed(name, () => page.refresh()), "primary");
  let [filter, source] = ["", ""];
  const edit = button("Edit filter", () => editFilter(name, filter, report));
  const bind = button("Make it a queue", () => bindGroup(name, source, filter));
  retry.hidden = edit.hidden = bind.hidden = true;
  fill(actions, pause.element, retry, edit, button("Redrive dead letters", () => redrive(name, deadLetterTopic)), bind);
  page.add(routing.element, progress.totals, progress.partitions);
  return async () => {
    /** @type {ShareGroup} */
    const group = await get(["share-groups", name]);
    const topics = new Set(group.partitions.map(({ topic }) => topic));
    [source = ""] = topics;
    filter = group.filter ?? "";
    const seesConfigs = group.dead_letter_topic !== undefined;
    // Both dialogs start from the filter, and would replace one that the user cannot see.
    bind.hidden = !seesConfigs || topics.size !== 1 || source === name;
    edit.hidden = !seesConfigs;
    pause.show(group.warnings.some((warning) => warningKind(warning) === "paused"));
    deadLetterTopic = group.dead_letter_topic ?? "";
    retry.hidden = deadLetterTopic !== "" || sum(group.partitions, "dead_lettering") === 0;
    routing.show(group, group.partitions, seesConfigs);
    progress.show(summarize(group), group.partitions, group.dead_letter_topic);
  };
}
