import { setMaxListeners } from "node:events";
import { setTimeout as delay } from "node:timers/promises";

const TIMER_MS_MAX = 2 ** 31 - 1;

/** An AbortController that any number of requests may wait on. */
export function newStop(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}

/** Calls the listener once the signal is aborted, or at once if it is. Returns a function that removes it. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  signal?.addEventListener("abort", listener);
  return () => signal?.removeEventListener("abort", listener);
}

/** Resolves to false if the signal is aborted first. Without `ref`, it does not keep the process running. */
export function sleep(ms: number, signal?: AbortSignal, ref = true): Promise<boolean> {
  return delay(Math.max(0, Math.min(ms, TIMER_MS_MAX)), true, { signal, ref }).catch(() => false);
}

/** Resolves to whether the promise has settled in time. */
export function settles(promise: Promise<unknown>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, Math.max(0, Math.min(ms, TIMER_MS_MAX)), false);
    void Promise.allSettled([promise]).then(() => {
      clearTimeout(timer);
      resolve(true);
    });
  });
}
