import { ApiError, get } from "./api.js";
import { Alert, badge, card, h, muted } from "./dom.js";
import { words } from "./format.js";
import { Table } from "./table.js";

/** @typedef {{resource_type: string, pattern_type: string, resource_name: string, principal: string, host: string, operation: string, permission: string}} Acl */

/** Lists the SCRAM users and the ACLs. @param {import("./page.js").Page} page */
export function showSecurity(page) {
  /** @type {Map<string, string[]>} */
  let mechanisms = new Map();
  /** @type {Acl[]} */
  let acls = [];
  /** @type {Table<[string, string[]]>} */
  const userTable = new Table([["User", ([name]) => name], ["Mechanisms", ([, names]) => names.join(", ")]], "", 10);
  /** @type {Table<Acl>} */
  const aclTable = new Table(
    [
      ["Principal", (acl) => acl.principal],
      ["Permission", (acl) => badge(acl.permission === "ALLOW" ? "good" : "bad", words(acl.permission))],
      ["Operation", (acl) => words(acl.operation), "nowrap"],
      ["Resource type", (acl) => words(acl.resource_type), "nowrap"],
      ["Resource", (acl) => h("span", {}, acl.pattern_type === "PREFIXED" && muted("starts with "), h("code", {}, acl.resource_name))],
      ["Host", (acl) => (acl.host === "*" ? muted("any") : acl.host)],
    ],
    "",
  );
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    /** @param {string} name */
    const matches = (name) => name.toLowerCase().includes(search.value.toLowerCase());
    userTable.show([...mechanisms].filter(([name]) => matches(name)));
    aclTable.show(acls.filter((acl) => matches(acl.principal) || matches(acl.resource_name)));
  }
  page.start("Users and ACLs", search);
  const alert = new Alert();
  page.add(muted("To change them, run the commands “flotilla users” and “flotilla acls”. Users with a certificate or a token need no password."));
  page.add(card("Users with a password", userTable.element), card("ACLs", alert.element, aclTable.element));
  page.poll(async () => {
    /** @type {{credentials: {user: string, mechanism: string}[]}} */
    const { credentials } = await get(["users"]);
    mechanisms = new Map();
    for (const { user, mechanism } of credentials) mechanisms.set(user, [...(mechanisms.get(user) ?? []), mechanism]);
    userTable.empty = "No users.";
    show();
  });
  page.poll(async () => {
    try {
      ({ acls } = await get(["acls"]));
      aclTable.empty = "No ACLs.";
    } catch (error) {
      if (!(error instanceof ApiError && error.reason === "SECURITY_DISABLED")) throw error;
      aclTable.empty = "This cluster has no authorizer, so every client may do everything.";
    }
    show();
  }, alert);
}
