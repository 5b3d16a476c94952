import { status, type ServiceError } from "@grpc/grpc-js";
import type { ErrorMessage } from "./wire.js";

export const CONNECTION_FAILED = "NETWORK_EXCEPTION";
export const REFUSED = "REQUEST_REFUSED";

/** Without the broker's trailers, these statuses mean that the connection has failed. */
const BROKEN = [status.UNAVAILABLE, status.CANCELLED, status.INTERNAL, status.UNKNOWN];
/** What grpc-js reports if a peer closes a connection or a stream with ENHANCE_YOUR_CALM. */
const CALMED = "Bandwidth exhausted";

/** gRPC maps most HTTP statuses to UNKNOWN, so only its text tells them apart. */
const HTTP_STATUS = /HTTP status code (\d{3})/;
const TRANSIENT_HTTP_STATUSES = [408, 421, 425, 429, 499];
const REFUSALS: Record<number, [string, string]> = {
  400: [REFUSED, "see the proxy's log"],
  401: ["UNAUTHENTICATED", "the proxy needs another login"],
  403: ["PERMISSION_DENIED", "see the proxy's rules"],
  404: ["UNIMPLEMENTED", "the proxy must route /flotilla.v1.* to the brokers"],
  413: ["MESSAGE_TOO_LARGE", "raise the proxy's limit for a request body, such as nginx's client_max_body_size"],
  431: [REFUSED, "its headers are too large; shorten the token or the client id, or raise the proxy's limit"],
};

/** A failed request. */
export class FlotillaError extends Error {
  override name = "FlotillaError";

  constructor(
    /** The name of an error code, such as "UNKNOWN_TOPIC_OR_PARTITION". */
    readonly reason: string,
    message: string,
    /** Whether the same request can succeed later. */
    public retriable = false,
    /** Whether the request may have taken effect. */
    public maybeApplied = false,
  ) {
    super(message);
  }
}

export function closed(): FlotillaError {
  return new FlotillaError("CLOSED", "the client is closed");
}

/** Rethrows any other exception. */
export function known(error: unknown): FlotillaError {
  if (error instanceof FlotillaError) return error;
  throw error;
}

export function fromMessage(error: ErrorMessage): FlotillaError {
  const NOT_APPLIED = 1;
  return new FlotillaError(error.reason, error.message, error.retriable, error.outcome !== NOT_APPLIED);
}

export function fromStatus({ code, details, metadata }: ServiceError, address: string): FlotillaError {
  const trailer = (name: string) => metadata?.get(`flotilla-${name}`)[0]?.toString();
  const reason = trailer("reason");
  if (reason) {
    return new FlotillaError(reason, details, trailer("retriable") === "true", trailer("outcome") !== "NOT_APPLIED");
  } else if (details.startsWith("Request message serialization failure")) {
    return new FlotillaError("INVALID_REQUEST", details);
  } else if (code === status.DEADLINE_EXCEEDED) {
    return new FlotillaError("REQUEST_TIMED_OUT", `${address}: ${details}`, true, true);
  }
  const http = Number(HTTP_STATUS.exec(details)?.[1]);
  if (((http >= 300 && http < 500) || http === 501 || http === 505) && !TRANSIENT_HTTP_STATUSES.includes(http)) {
    const [refusal, remedy] = REFUSALS[http] ?? REFUSALS[400];
    return new FlotillaError(refusal, `${address} refused the request with HTTP ${http}: ${remedy}`);
  }
  const broken = BROKEN.includes(code) || details.startsWith(CALMED);
  return new FlotillaError(broken ? CONNECTION_FAILED : status[code], `${address}: ${details}`, broken, true);
}

export function isUnanswered(error: FlotillaError): boolean {
  return error.reason === CONNECTION_FAILED || error.reason === "REQUEST_TIMED_OUT";
}

/** JavaScript would ignore a misspelt option, and protobuf would wrap or round a number. */
export function checkOptions(options: object, names: readonly string[]): void {
  if (typeof options !== "object") throw new TypeError(`expected an object with some of ${names.join(", ")}`);
  for (const name in options) {
    if (!names.includes(name)) throw new TypeError(`unknown option '${name}'; use one of ${names.join(", ")}`);
  }
}

export function checkRange<T extends number | undefined>(name: string, value: T, min: number, max = 2 ** 31 - 1): T {
  if (value !== undefined && typeof value !== "number") throw new TypeError(`${name} is ${typeof value}, not number`);
  if (value === undefined || (value >= min && value <= max)) return value;
  throw new FlotillaError("INVALID_REQUEST", `${name} is ${value}; use a number from ${min} to ${max}`);
}
