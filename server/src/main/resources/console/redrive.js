import { get, request, url } from "./api.js";
import { announce, dialog, div, field, fill, h, previewDialog } from "./dom.js";
import { count, plural } from "./format.js";

/** @typedef {{first_offset: number, next_offset: number, end_offset: number, reopened: number, gone_offsets: number[]}} Result */
/** @typedef {{partition: number, offset: number, max_records: number}} Step */

/** One preview covers this many dead letters. */
const OFFSETS_MAX = 100_000;

/**
 * Retries the failed records that wait in a group for lack of a dead-letter topic.
 * @param {string} group @param {() => void} refresh
 */
export function retryFailed(group, refresh) {
  const effect = "Delivers them to this group again, with all their attempts. The filter tests the unreadable ones again. Other groups see nothing.";
  dialog(`Retry the failed records of ${group}`, [h("p", {}, effect)], {
    label: "Retry",
    async submit() {
      const { reopened, skipped, unreadable } = await request("POST", url(["share-groups", group, "redrive"]), {});
      const finished = skipped ? ` The filter now skips ${plural(skipped, "record")}.` : "";
      const rest = unreadable ? ` The filter still cannot read ${plural(unreadable, "record")}.` : "";
      announce(`Retried ${plural(reopened, "record")}.${finished}${rest}`, unreadable ? "bad" : "good");
      refresh();
    },
  });
}

/** Previews a redrive, then runs exactly its steps. @param {string} group @param {string} configuredTopic */
export function redrive(group, configuredTopic) {
  const topic = h("input", { required: true, value: configuredTopic });
  const skipGone = h("input", { type: "checkbox" });
  const outcome = div("stack");
  const target = url(["share-groups", group, "redrive"]);

  async function preview() {
    const name = topic.value.trim();
    const skips = skipGone.checked;
    const { id, partitions } = await get(["topics", name]);
    const plan = { topic: name, id, skips, steps: /** @type {Step[]} */ ([]), records: 0, gone: 0, left: 0 };
    /** @param {object} range @returns {Promise<Result>} */
    const dryRun = (range) => request("POST", target, { topic: name, dry_run: true, ...range });
    let covered = 0;
    for (const { index: partition } of partitions) {
      let { first_offset: offset, end_offset: end } = await dryRun({ partition, max_records: 1 });
      for (let stop = end; offset < stop && covered < OFFSETS_MAX; ) {
        const result = await dryRun({ partition, offset, max_records: Math.min(1000, stop - offset) });
        if (result.gone_offsets.length && !skips) {
          // The group's position must not pass a record that is gone, or it would be lost unnoticed.
          plan.gone += result.gone_offsets.length;
          stop = result.gone_offsets[0];
          continue;
        }
        if (result.next_offset <= offset) break;
        plan.steps.push({ partition, offset: result.first_offset, max_records: result.next_offset - result.first_offset });
        plan.records += result.reopened;
        plan.gone += result.gone_offsets.length;
        covered += result.next_offset - result.first_offset;
        offset = result.next_offset;
      }
      plan.left += end - offset;
    }
    return plan;
  }

  const content = [
    h("p", {}, "Delivers the failed records to this queue again, from where the last redrive stopped. Other groups see nothing."),
    field("Dead-letter topic", topic),
    h("label", { className: "check" }, skipGone, "Skip records that retention has deleted from their topic"),
    outcome,
  ];
  previewDialog(`Redrive ${group}`, content, {
    preview,
    show(plan) {
      fill(
        outcome,
        plan && h("p", { role: "status" }, plan.records ? `${plural(plan.records, "record")} will be delivered again.` : "There is nothing to deliver again."),
        !!plan?.gone && div("notice warn", skipGone.checked
          ? `${plural(plan.gone, "deleted record")} will be skipped.`
          : "The redrive stops at a record that retention has deleted, or that is otherwise gone. Skip such records, or publish their copies with flotilla share-groups --redrive --republish."),
        !!plan?.left && div("muted", `Dead letters that remain for another redrive: ${count(plan.left)}`),
      );
    },
    async apply(plan) {
      if ((await get(["topics", plan.topic])).id !== plan.id) throw new Error(`Topic ${plan.topic} was created again after the preview. Preview the redrive again.`);
      // A finished step is removed, so that a retry after an error does not repeat it.
      for (let [step] = plan.steps; step; [step] = plan.steps) {
        if (!plan.skips && (await request("POST", target, { topic: plan.topic, dry_run: true, ...step })).gone_offsets.length) {
          throw new Error("Some of the records were deleted after the preview. Preview the redrive again.");
        }
        /** @type {Result} */
        const { next_offset: next } = await request("POST", target, { topic: plan.topic, ...step });
        if (next <= step.offset) throw new Error(`Partition ${step.partition} of ${plan.topic} is not readable now. Try again.`);
        Object.assign(step, { offset: next, max_records: step.offset + step.max_records - next });
        if (step.max_records <= 0) plan.steps.shift();
      }
      return plan.records;
    },
    done: (records) => `Redrove ${plural(records, "record")} to ${group}.`,
  });
}
