import { status, type ServiceError } from "@grpc/grpc-js";
import type { ErrorMessage } from "./wire.js";

export const CONNECTION_FAILED = "NETWORK_EXCEPTION";

/** Without the broker's trailers, these statuses mean that the connection has failed. */
const BROKEN = [status.UNAVAILABLE, status.CANCELLED, status.INTERNAL, status.UNKNOWN];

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
  const broken = BROKEN.includes(code);
  return new FlotillaError(broken ? CONNECTION_FAILED : status[code], `${address}: ${details}`, broken, true);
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
