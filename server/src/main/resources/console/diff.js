// Shows the differences between two texts, line by line.
import { h, muted } from "./dom.js";
import { plural } from "./format.js";

/** @typedef {{sign: " " | "-" | "+", lines: string[]}} Run */

/** Beyond this many pairs of lines, all between the first and the last difference is shown as replaced. */
const PAIRS_MAX = 4_000_000;
const CONTEXT_LINES = 3;

/** @param {string} before @param {string} after */
export function diff(before, after) {
  const runs = compare(before.split("\n"), after.split("\n"));
  const headings = findHeadings(runs);
  let end = 0;
  return h("pre", { className: "diff" }, ...runs.flatMap((run) => show(run, headings.slice(end, (end += run.lines.length)))));
}

/** For each line, whether it opens a block that has a change, or is the name of such a block. @param {Run[]} runs */
function findHeadings(runs) {
  /** @typedef {{depth: number, changed: boolean}} Block */
  /** @type {Block[]} */
  const open = [];
  const blocks = runs.flatMap(({ sign, lines }) =>
    lines.map((line) => {
      const block = { depth: line.search(/\S/), changed: false };
      if (block.depth < 0) return block;
      while (open.length && open[open.length - 1].depth >= block.depth) open.pop();
      if (sign !== " ") open.forEach((outer) => (outer.changed = true));
      const named = /^\s*"name": /.test(line) && open.at(-1);
      open.push(block);
      return named || block;
    }),
  );
  return blocks.map(({ changed }) => changed);
}

/** Finds a longest common subsequence. @param {string[]} a @param {string[]} b */
function compare(a, b) {
  let [start, endA, endB] = [0, a.length, b.length];
  while (start < endA && start < endB && a[start] === b[start]) start++;
  while (start < endA && start < endB && a[endA - 1] === b[endB - 1]) [endA, endB] = [endA - 1, endB - 1];
  const width = endB - start + 1;
  const exact = (endA - start) * width <= PAIRS_MAX;
  const lengths = new Uint16Array(exact ? (endA - start + 1) * width : 0);
  /** How many lines a[i..endA] and b[j..endB] have in common. @param {number} i @param {number} j */
  const common = (i, j) => lengths[(i - start) * width + j - start] ?? 0;
  for (let i = endA - 1; exact && i >= start; i--) {
    for (let j = endB - 1; j >= start; j--) {
      lengths[(i - start) * width + j - start] = a[i] === b[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }
  /** @type {Run[]} */
  const runs = [];
  /** @param {Run["sign"]} sign @param {string} line */
  const add = (sign, line) => (runs.at(-1)?.sign === sign ? runs.at(-1)?.lines.push(line) : runs.push({ sign, lines: [line] }));
  a.slice(0, start).forEach((line) => add(" ", line));
  for (let i = start, j = start; i < endA || j < endB; ) {
    if (exact && i < endA && j < endB && a[i] === b[j]) add(" ", (j++, a[i++]));
    else if (j === endB || (i < endA && common(i + 1, j) >= common(i, j + 1))) add("-", a[i++]);
    else add("+", b[j++]);
  }
  a.slice(endA).forEach((line) => add(" ", line));
  return runs;
}

/** @param {Run} run @param {boolean[]} headings of its lines */
function show({ sign, lines }, headings) {
  /** @param {string[]} part */
  const text = (part) => part.map((line) => `${sign} ${line}\n`).join("");
  if (sign !== " ") return [sign === "+" ? h("ins", { className: "good" }, text(lines)) : h("del", { className: "bad" }, text(lines))];
  const shown = [];
  let start = 0;
  for (let i = 0; i < lines.length; i++) {
    if (i >= CONTEXT_LINES && i < lines.length - CONTEXT_LINES && !headings[i]) continue;
    shown.push(i - start < 2 ? text(lines.slice(start, i)) : muted(`… ${plural(i - start, "unchanged line")}\n`), text([lines[i]]));
    start = i + 1;
  }
  return shown;
}
