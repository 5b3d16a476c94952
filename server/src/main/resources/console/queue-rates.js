// The rates of a queue, from the differences between its successive descriptions.
import { compact, total } from "./format.js";
import { sum } from "./share-group.js";

/** A refresh can follow a poll at once, and would show a spike. */
const SAMPLE_MIN_MS = 1000;

/** @param {number | undefined} rate */
export const perSecond = (rate) => (rate === undefined ? "–" : `${compact(rate)}/s`);

/** The filter itself is visible only with DescribeConfigs. @param {{filter?: string, share_partitions?: import("./share-group.js").SharePartition[]}} queue */
export const isFiltered = ({ filter, share_partitions: partitions = [] }) => !!filter || sum(partitions, "skipped") > 0;

export class RateMeter {
  /**
   * Jobs per second: published, finished, retried and dead-lettered. Empty until the second sample. Published includes
   * the records that a filter skips, because the filter may test a record long after it was written.
   * @type {number[]}
   */
  rates = [];
  /** @type {{atMs: number, counts: number[]} | undefined} */
  #last;

  /**
   * Returns whether the rates are new.
   * @param {{depth?: number, share_partitions: import("./share-group.js").SharePartition[]}} queue
   */
  sample({ depth, share_partitions: partitions }) {
    const [before, atMs] = [this.#last, performance.now()];
    const published = total(partitions.map((partition) => partition.end_offset));
    if (depth === undefined || published === undefined || (before && atMs - before.atMs < SAMPLE_MIN_MS)) return false;
    const counts = [published, published - depth - sum(partitions, "skipped"), sum(partitions, "redelivered"), sum(partitions, "dead_lettered")];
    this.#last = { atMs, counts };
    if (!before) return false;
    this.rates = counts.map((now, i) => (Math.max(0, now - before.counts[i]) * 1000) / (atMs - before.atMs));
    return true;
  }
}
