// The dialog that shows one record.
import { decodeError, section, stored } from "./decoded.js";
import { Alert, button, dialog, div, h, muted } from "./dom.js";
import { plural, time } from "./format.js";
import { text, toBytes, unabridged } from "./payload.js";
import { Table } from "./table.js";

/** @import {StoredRecord} from "./reader.js" */

const REVOKE_MS = 60_000;
const REASON_CHARS_MAX = 400;

/** Why a dead letter's job failed; nothing for another record. @param {StoredRecord} record */
export function failureReason({ headers }) {
  /** @param {string} name */
  const header = (name) => text(headers.findLast(({ key }) => key === `__dlq.errors.${name}`)?.value ?? null).slice(0, REASON_CHARS_MAX);
  const [message, deliveries] = [header("message"), Number(header("delivery.count"))];
  return message !== "" && div("warn", message, deliveries > 0 && muted(` (${plural(deliveries, "attempt")})`));
}

/** @param {string} topic @param {StoredRecord} record @param {import("./decoding.js").Decoding} decoding */
export function showRecord(topic, record, decoding) {
  const { partition, offset } = record;
  /** @type {Table<StoredRecord["headers"][number]>} */
  const headers = new Table([["Header", (header) => header.key, "key"], ["Value", (header) => unabridged(header.value), "whole"]], "", 10);
  const name = `${topic}-${partition}-${offset}`;
  const alert = new Alert();
  /** @param {(raw: StoredRecord) => void} save */
  const withBytes = (save) => () => stored(topic, record).then(save, (error) => alert.show(error));
  /** @param {StoredRecord} raw */
  const whole = ({ key, value }) => ({
    topic,
    partition,
    offset,
    timestamp_ms: record.timestamp_ms,
    key_base64: key,
    value_base64: value,
    headers: record.headers.map((header) => ({ key: header.key, value_base64: header.value })),
  });
  dialog(`Offset ${offset} of ${topic}-${partition}`, [
    muted(time(record.timestamp_ms)),
    failureReason(record),
    decodeError(record),
    section(topic, record, "key", decoding),
    section(topic, record, "value", decoding),
    record.headers.length > 0 && headers.show(record.headers),
    div(
      "row",
      button("Download record", withBytes((raw) => download(`${name}.json`, JSON.stringify(whole(raw))))),
      (record.value_json ?? record.value) !== null && button("Download value", withBytes((raw) => download(`${name}.bin`, toBytes(raw.value ?? "")))),
    ),
    alert.element,
  ]);
}

/** @param {string} name @param {BlobPart} content */
function download(name, content) {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), REVOKE_MS);
}
