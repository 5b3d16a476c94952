// The dialog that deletes a topic or a queue.
import { get } from "./api.js";
import { confirmLoss, fill, h } from "./dom.js";
import { duration } from "./format.js";

/** @typedef {[tone: string, text: string]} Effect */

/** @param {string} topic @returns {Promise<Effect>} */
async function outlook(topic) {
  /** @type {{trash_retention_ms: number, room: string, tiered: boolean}} */
  const { trash_retention_ms: ms, room, tiered } = await get(["topics", topic, "deletion"]);
  if (!ms) return ["bad", `The trash is off for ${topic}, so its records cannot be restored from there.`];
  if (room === "LACKING") return ["bad", `The disks are too full for the trash to keep all records of ${topic}.`];
  const kept = `The trash will keep ${tiered ? "only the local" : "the"} records of ${topic} for ${duration(ms)}`;
  return [tiered || room === "UNKNOWN" ? "warn" : "muted", room === "UNKNOWN" ? `${kept}, if the disks have room.` : `${kept}.`];
}

/** @param {string} topic @returns {Promise<Effect[]>} */
async function dependentQueues(topic) {
  /** @type {{queues: {name: string, source: string}[]}} */
  const { queues } = await get(["queues"]);
  const warnings = queues.flatMap(({ name, source }) => {
    if (source === topic) return `Queue ${name} takes its jobs from ${topic}, and loses those that are unfinished.`;
    if (name === topic) return `${topic} holds the jobs of queue ${name}.`;
    return `${name}.dlq` === topic ? `${topic} holds the dead letters of queue ${name}.` : [];
  });
  return warnings.map((text) => ["bad", text]);
}

/** @param {"topic" | "queue"} kind @param {string} name */
async function effectsOf(kind, name) {
  /** @param {string} what @returns {(error: Error) => Effect} */
  const unknown = (what) => (error) => ["warn", `Whether ${what} is unknown. ${error.message}`];
  const outlooks = Promise.all((kind === "topic" ? [name] : [name, `${name}.dlq`]).map((topic) => outlook(topic).catch(unknown(`the trash will keep ${topic}`))));
  const queues = kind === "topic" ? await dependentQueues(name).catch((error) => [unknown(`a queue needs ${name}`)(error)]) : [];
  return [...queues, ...(await outlooks)];
}

/**
 * Opens a form that deletes a topic or a queue once its name is typed, and only while the effects that it shows still hold.
 * @param {"topic" | "queue"} kind @param {string} name @param {string} loss what is deleted with it @param {() => Promise<unknown>} remove
 */
export function confirmDeletion(kind, name, loss, remove) {
  const notices = h("span", {}, h("span", { className: "notice outlook muted" }, `Checking whether the trash will keep ${name}…`));
  async function showEffects() {
    const effects = await effectsOf(kind, name);
    fill(notices, ...effects.map(([tone, text]) => h("span", { className: `notice outlook ${tone}` }, text)));
    return JSON.stringify(effects);
  }
  // The remains of a queue may have no topic.
  const currentId = () => get(["topics", name]).then(({ id }) => id, (error) => (error.reason === "UNKNOWN_TOPIC_OR_PARTITION" ? "" : Promise.reject(error)));
  const openedId = currentId().catch(() => undefined);
  let shown = showEffects();
  async function removeIfUnchanged() {
    const [before, now] = await Promise.all([openedId, currentId()]);
    if (before === undefined) throw new Error(`Cannot tell whether ${name} is still the same ${kind}. Nothing was deleted; open this dialog again.`);
    if (now && now !== before) throw new Error(`${name} was deleted and created again since this dialog opened. Nothing was deleted.`);
    const accepted = await shown;
    shown = showEffects();
    if ((await shown) !== accepted) throw new Error("The effects of this deletion have changed. Nothing was deleted; read them, and confirm again.");
    await remove();
  }
  confirmLoss("Delete", kind, name, ["This deletes ", h("b", {}, name), ` and ${loss}.`, notices], removeIfUnchanged, `Deleted ${kind} ${name}.`);
}
