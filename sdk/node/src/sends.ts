/** Tracks the records that a handler or a loop has sent, so that its input is acknowledged only after them. */
import { AsyncLocalStorage } from "node:async_hooks";
import { FlotillaError } from "./errors.js";
import { onAbort } from "./timing.js";

/** How long a worker or a loop that has been stopped waits for its sends. */
const LAST_MS = 10_000;

/** A record of `send` that has failed. */
export interface Failure {
  topic: string;
  error: FlotillaError;
  publisher: { onReported(): void };
  reported?: boolean;
  /** It was sent without a context, so its sender may be none of its owners. */
  guessed: boolean;
}

/** A context's reference to a job or a loop, which can be withdrawn. */
interface Link {
  sends?: Sends;
}

const running = new AsyncLocalStorage<Link[]>();

/** The jobs and loops of all clients that have started and not ended. */
const senders = new Set<Sends>();

/** The job and the loops whose code is the caller. They own its sends, through any client. */
export function currentOwners(): Sends[] | undefined {
  let owners: Sends[] | undefined;
  for (const { sends } of running.getStore() ?? []) {
    if (sends?.active) owners = owners ? [...owners, sends] : sends.alone;
  }
  return owners;
}

/** The owners of a record that is sent without a context: all that run, since a handler may use a pool of tasks. */
export function guessOwners(): Sends[] | undefined {
  if (senders.size === 0 || running.getStore()?.length === 0) return undefined;
  const owners = [...senders].filter((sends) => sends.active);
  return owners.length > 0 ? owners : undefined;
}

/** For work that one caller starts on behalf of all. */
export function withoutOwners<T>(work: () => T): T {
  return running.run([], work);
}

/** The sends of one job, or of one loop. */
export class Sends {
  /** Whether the application's code runs. At other times, a task that it has left behind sends for itself. */
  active = false;
  /** The owners of the usual record, which then needs no array of its own. */
  readonly alone: Sends[] = [this];
  /** Both have the position of each record. */
  readonly #buffered = new Map<object, number>();
  readonly #failed = new Map<Failure, number>();
  readonly #waits = new Set<{ before: number; done(): void }>();
  /** The records of a loop's first iteration, and then their failures. The code that started it may have sent them. */
  readonly #early = new WeakSet<object>();
  #link: Link = {};
  #entries = 0;
  #deadline?: number;

  /** @param position returns that of the loop's current item, which is at least that of any unstored send */
  constructor(
    private readonly stopped: AbortSignal,
    private readonly position = () => 0,
  ) {}

  start(): void {
    senders.add(this);
    this.active = true;
  }

  /** Resolves once the handler has returned and its sends are stored. */
  async run(handler: () => unknown): Promise<void> {
    this.start();
    await running.run([{ sends: this }], handler);
    this.active = false;
    if (!(await this.settled())) throw new Error("the job's sends were not stored in time for the worker's stop");
    throwFirst([this]);
  }

  /**
   * A loop calls this as it asks for an item, and its body then inherits the context. The first call can also reach the
   * code that has started the loop without awaiting it, so the second withdraws that link.
   */
  enter(): void {
    const links = running.getStore() ?? [];
    if (++this.#entries > 2 && links.includes(this.#link)) return;
    if (this.#entries === 2) this.#link.sends = undefined;
    if (this.#entries <= 2) this.#link = { sends: this };
    running.enterWith([...links.filter(({ sends }) => sends), this.#link]);
  }

  /** Also withdraws the link, so that a context does not collect the loops that have ended. */
  end(): void {
    senders.delete(this);
    this.#link.sends = undefined;
  }

  add(record: object): void {
    this.#buffered.set(record, this.position());
    if (this.#entries === 1) this.#early.add(record);
  }

  finish(record: object, failure: Failure | undefined): void {
    if (failure) this.#failed.set(failure, this.#buffered.get(record) ?? 0);
    if (failure && this.#early.has(record)) this.#early.add(failure);
    this.#buffered.delete(record);
  }

  /** Called after a request's records have finished. */
  notify(): void {
    const first = this.#firstBuffered();
    for (const wait of this.#waits) if (first >= wait.before && this.#waits.delete(wait)) wait.done();
  }

  /** Resolves to whether the sends of the items before this position have their outcomes. */
  async settled(before = Infinity): Promise<boolean> {
    if (this.#firstBuffered() >= before) return true;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    let timer: NodeJS.Timeout | undefined;
    const removeListener = onAbort(this.stopped, () => {
      this.#deadline ??= performance.now() + LAST_MS;
      timer = setTimeout(resolve, Math.max(0, this.#deadline - performance.now()), false);
    });
    this.#waits.add({ before, done: () => resolve(true) });
    return promise.finally(() => {
      removeListener();
      clearTimeout(timer);
    });
  }

  isStored(): boolean {
    return this.#buffered.size + this.#failed.size === 0;
  }

  /** The position of the first item that is incomplete, or has an unstored send. */
  firstUnstored(): number {
    return this.#failed.values().reduce((a, b) => Math.min(a, b), Math.min(this.position(), this.#firstBuffered()));
  }

  #firstBuffered(): number {
    return this.#buffered.values().next().value ?? Infinity;
  }

  hasFailed(): boolean {
    return this.#failed.size > 0;
  }

  /** Whether all failures may be those of other code. */
  isInDoubt(): boolean {
    return this.#failed.keys().every((failure) => failure.guessed || this.#early.has(failure));
  }

  forgetFailures(): Failure[] {
    const failures = [...this.#failed.keys()];
    this.#failed.clear();
    return failures;
  }

  /** The code that gets the error decides about its own item. An earlier item stays unacknowledged. */
  takeFailures(publisher?: object): Failure[] {
    const failures = [...this.#failed.keys()].filter((failure) => !publisher || failure.publisher === publisher);
    for (const failure of failures) if (this.#failed.get(failure) === this.position()) this.#failed.delete(failure);
    return failures;
  }
}

/** A later flush reports only those that may have had another sender. */
export function markReported(failures: Iterable<Failure>): void {
  for (const failure of failures) {
    if (!failure.reported && !failure.guessed) failure.publisher.onReported();
    failure.reported = true;
  }
}

/** Reports the failed records of these owners, or only those of one publisher. */
export function throwFirst(owners: Sends[], publisher?: object): void {
  const failures = new Set(owners.flatMap((owner) => owner.takeFailures(publisher)));
  markReported(failures);
  for (const { topic, error } of failures) {
    const others = failures.size > 1 ? `, as have ${failures.size - 1} others` : "";
    const message = `a record that was sent to ${topic} has failed${others}: ${error.message}`;
    throw new FlotillaError(error.reason, message, error.retriable, error.maybeApplied);
  }
}
