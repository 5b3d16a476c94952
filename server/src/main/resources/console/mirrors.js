import { get } from "./api.js";
import { badge, card, link } from "./dom.js";
import { count, known, total, words } from "./format.js";
import { Table } from "./table.js";

/** @typedef {{name: string, state: string, partition_count: number, lag: number, partitions: {partition: number, error: string}[]}} Topic */
/** @typedef {{resource: string, problem: string, remedy: string}} Finding */
/** @typedef {{name: string, state: string, settings: {source_bootstrap_servers: string}, topics: Topic[], findings: Finding[]}} Mirror */

/** @type {Record<string, import("./dom.js").Tone>} */
const TONES = { COPYING: "good", PAUSED: "warn", RETRYING: "warn", STOPPED: "bad" };

/** @param {{state: string}} row */
const stateOf = ({ state }) => badge(TONES[state] ?? "muted", words(state));

/** @param {Topic} topic */
const lagOf = ({ lag }) => (lag < 0 ? undefined : lag);

/** The errors of a mirror's partitions, then what it could not copy. @param {Mirror} mirror */
const problemsOf = ({ name: mirror, topics, findings }) => [
  ...topics.flatMap(({ name, partitions }) => partitions.map(({ partition, error }) => ({ mirror, resource: `partition ${name}-${partition}`, text: error }))),
  ...findings.map(({ resource, problem, remedy }) => ({ mirror, resource, text: `${problem}; ${remedy}` })),
];

/** @param {import("./page.js").Page} page */
export function showMirrors(page) {
  /** @type {Table<Mirror>} */
  const summary = new Table(
    [
      ["Mirror", (mirror) => mirror.name],
      ["Source", (mirror) => mirror.settings.source_bootstrap_servers],
      ["State", (mirror) => stateOf(mirror)],
      ["Topics", (mirror) => count(mirror.topics.length), "number"],
      ["Lag, offsets", (mirror) => known(total(mirror.topics.map(lagOf))), "number"],
    ],
    "There are no mirrors. To copy topics from another cluster, run flotilla mirror --create.",
  );
  /** @type {Table<{mirror: string, resource: string, text: string}>} */
  const problems = new Table([["Mirror", (row) => row.mirror, "key"], ["Resource", (row) => row.resource, "key"], ["Problem", (row) => row.text, "wide"]], "", 10);
  /** @type {Table<Topic & {mirror: string}>} */
  const topics = new Table(
    [
      ["Topic", (topic) => link("topics", topic.name)],
      ["Mirror", (topic) => topic.mirror],
      ["State", (topic) => stateOf(topic)],
      ["Partitions", (topic) => count(topic.partition_count), "number"],
      ["Lag, offsets", (topic) => known(lagOf(topic)), "number"],
    ],
    "",
  );
  const problemsCard = Object.assign(card("Problems", problems.element), { hidden: true });
  const topicsCard = Object.assign(card("Topics", topics.element), { hidden: true });
  page.start("Mirrors");
  page.add(card("", summary.element), problemsCard, topicsCard);
  page.poll(async () => {
    /** @type {{mirrors: Mirror[]}} */
    const { mirrors } = await get(["mirrors"]);
    summary.show(mirrors);
    problems.show(mirrors.flatMap(problemsOf));
    topics.show(mirrors.flatMap((mirror) => mirror.topics.map((topic) => ({ ...topic, mirror: mirror.name }))));
    problemsCard.hidden = !problems.visible.length;
    topicsCard.hidden = !topics.visible.length;
  });
}
