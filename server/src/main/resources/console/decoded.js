// Shows a record's key or value, which the broker has decoded if it has a registered schema.
import { get } from "./api.js";
import { div, fill, h, muted } from "./dom.js";
import { jsonDecoded, payload, preview, showPayload, showPreview } from "./payload.js";

/** @import {Decoding} from "./decoding.js" */
/** @import {StoredRecord} from "./reader.js" */

/** Cells load their bytes one at a time, so that a tail cannot pile up requests. @type {Promise<unknown>} */
let loading = Promise.resolve();

/** Reads a decoded record again, for its stored bytes. @param {string} topic @param {StoredRecord} record @returns {Promise<StoredRecord>} */
export async function stored(topic, record) {
  if (record.key_json === undefined && record.value_json === undefined) return record;
  const { partition, offset } = record;
  const query = { partition: String(partition), offset: String(offset), max_records: "1", encoding: "base64", isolation_level: "read_uncommitted" };
  const [found] = (await get(["topics", topic, "records"], query)).records;
  if (found?.offset !== offset) throw new Error("The record has been deleted.");
  return found;
}

/** @param {StoredRecord} record @param {"key" | "value"} part */
function decoded(record, part) {
  const json = record[`${part}_json`];
  return json === undefined ? undefined : jsonDecoded(json, `schema ${part === "key" ? record.key_schema_id : record.schema_id}`);
}

/** For a table. Any view but Detect shows the stored bytes. @param {string} topic @param {StoredRecord} record @param {"key" | "value"} part @param {Decoding} decoding */
export function cell(topic, record, part, decoding) {
  const [json, view] = [decoded(record, part), decoding[part].value];
  if (!json) return preview(record[part], view, decoding.schema);
  if (view === "auto") return showPreview(json);
  const element = div("", muted("Open the record to see its bytes."));
  loading = loading
    .then(async () => element.isConnected && fill(element, preview((await stored(topic, record))[part], view, decoding.schema)))
    .catch((error) => fill(element, div("warn", error.message)));
  return element;
}

/** For a dialog. @param {string} topic @param {StoredRecord} record @param {"key" | "value"} part @param {Decoding} decoding */
export function section(topic, record, part, decoding) {
  const [json, view, title] = [decoded(record, part), decoding[part].value, part === "key" ? "Key" : "Value"];
  if (!json) return payload(title, record[part], view, decoding.schema);
  const content = div("");
  const ontoggle = () =>
    stored(topic, record).then(
      (raw) => fill(content, payload("Bytes", raw[part], view === "auto" ? "hex" : view, decoding.schema)),
      (error) => fill(content, div("warn", error.message)),
    );
  return div("", showPayload(title, json), h("details", { ontoggle, open: view !== "auto" }, h("summary", {}, `Stored ${part}`), content));
}

/** @param {StoredRecord} record */
export function decodeError({ decode_error: error, schema_id: id, value_json: json }) {
  return Boolean(error) && div("warn", `Not decoded${id && json === undefined ? ` with schema ${id}` : ""}: ${error}`);
}
