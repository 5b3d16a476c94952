// The current user, and what ACLs hide from them. A listing omits the hidden entries without an error.
import { get } from "./api.js";

/** The ACL that shows every resource of a type. */
const ACLS = {
  TOPIC: "Describe on all topics",
  GROUP: "Describe on all groups",
  TRANSACTIONAL_ID: "Describe on all transactional ids",
  KEY: "Read on all keys",
  CLUSTER: "Describe on the cluster",
};

/** @typedef {keyof typeof ACLS} ResourceType */

/** @type {{principal: string, restricted: ResourceType[]}} */
export let user = { principal: "", restricted: [] };

export async function loadUser() {
  user = await get(["principal"]);
}

/** Names the ACLs that the user lacks to see all resources of these types; empty if none. @param {ResourceType[]} types */
export function missingAcls(...types) {
  const missing = types.filter((type) => user.restricted.includes(type)).map((type) => ACLS[type]);
  return missing.length ? `ACLs may hide some of this. Seeing all of it needs ${new Intl.ListFormat("en").format(missing)}.` : "";
}
