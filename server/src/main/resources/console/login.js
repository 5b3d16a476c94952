// Keeps the user's credentials, and asks for them when a broker responds with 401.
import { Alert, field, h, muted } from "./dom.js";

const TOKEN_KEY = "flotilla.token";

/** A token outlasts a reload, but not the tab. A password is kept only in memory. */
let authorization = sessionStorage.getItem(TOKEN_KEY) ?? "";
/** @type {Promise<void> | undefined} */
let pending;

/** X-Requested-With keeps the browser from showing its own prompt. @returns {Record<string, string>} */
export const loginHeaders = (header = authorization) => ({ "X-Requested-With": "fetch", ...(header && { Authorization: header }) });

export const isLoggedIn = () => authorization !== "";

export function logOut() {
  sessionStorage.removeItem(TOKEN_KEY);
  location.reload();
}

/**
 * Resolves once the user has logged in. Concurrent requests share one form.
 * @param {string} schemes the WWW-Authenticate header
 * @param {(headers: Record<string, string>) => Promise<unknown>} verify throws if the broker refuses the credentials
 * @returns {Promise<void>}
 */
export function logIn(schemes, verify) {
  pending ??= prompt(schemes, verify).finally(() => (pending = undefined));
  return pending;
}

/** @type {typeof logIn} */
function prompt(schemes, verify) {
  const [passwords, tokens] = [schemes.includes("Password"), schemes.includes("Bearer")];
  const user = h("input", { autocomplete: "username", autocapitalize: "off" });
  const password = h("input", { type: "password", autocomplete: "current-password" });
  const token = h("input", { type: "password", autocomplete: "off", placeholder: "JWT" });
  const alert = new Alert();
  alert.show(isLoggedIn() && "Your login has expired.");
  const form = h(
    "form",
    { className: "stack" },
    h("h2", {}, "Log in to Flotilla"),
    passwords && field("User", user),
    passwords && field("Password", password),
    passwords && tokens && muted("or"),
    tokens && field("Token", token),
    alert.element,
    h("button", { className: "primary" }, "Log in"),
  );
  const modal = h("dialog", { className: "login", ariaLabel: "Log in" }, form);
  modal.onclose = () => modal.isConnected && modal.showModal();
  document.body.append(modal);
  modal.showModal();
  return new Promise((resolve) => {
    form.onsubmit = async (event) => {
      event.preventDefault();
      try {
        const header = token.value.trim() ? bearer(token.value) : basic(user.value, password.value);
        await verify(loginHeaders(header));
        authorization = header;
        sessionStorage.setItem(TOKEN_KEY, header.startsWith("Bearer") ? header : "");
        modal.remove();
        resolve();
        dispatchEvent(new Event("login"));
      } catch (error) {
        alert.show(error);
      }
    };
  });
}

/** @param {string} pasted with or without the scheme */
function bearer(pasted) {
  const token = pasted.trim().replace(/^Bearer\s+/i, "");
  if (!/^[\x21-\x7e]+$/.test(token)) throw new Error("A token has no spaces and only ASCII characters. Paste it again.");
  return `Bearer ${token}`;
}

/** @param {string} user @param {string} password */
function basic(user, password) {
  if (!user) throw new Error("Enter your credentials.");
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;
}
