/** Events and aborting of the DOM Standard. As in Node, targets form no tree. */
import { TIMERS } from "../timers.ts";

type Callback = ((event: Event) => void) | { handleEvent(event: Event): void };
type Options = boolean | { capture?: boolean; once?: boolean; passive?: boolean; signal?: AbortSignal };
type Init = Partial<Record<"bubbles" | "cancelable" | "composed", boolean>>;

interface Listener {
  readonly type: string;
  readonly callback: Callback;
  readonly capture: boolean;
  readonly once?: boolean;
  readonly passive?: boolean;
}

const stopped = new WeakSet<Event>();

export class Event {
  static readonly NONE = 0;
  static readonly CAPTURING_PHASE = 1;
  static readonly AT_TARGET = 2;
  static readonly BUBBLING_PHASE = 3;
  readonly type: string;
  readonly bubbles: boolean;
  readonly cancelable: boolean;
  readonly composed: boolean;
  readonly isTrusted = false;
  readonly timeStamp: number = performance.now();
  target: EventTarget | null = null;
  currentTarget: EventTarget | null = null;
  defaultPrevented = false;
  cancelBubble = false;

  constructor(type: string, init?: Init) {
    if (type === undefined) throw new TypeError("An Event needs a type");
    this.type = `${type}`;
    this.bubbles = !!init?.bubbles;
    this.cancelable = !!init?.cancelable;
    this.composed = !!init?.composed;
  }

  get eventPhase(): number {
    return this.currentTarget ? Event.AT_TARGET : Event.NONE;
  }

  composedPath(): EventTarget[] {
    return this.currentTarget ? [this.currentTarget] : [];
  }

  preventDefault(): void {
    this.defaultPrevented = this.cancelable;
  }

  stopPropagation(): void {
    this.cancelBubble = true;
  }

  stopImmediatePropagation(): void {
    this.stopPropagation();
    stopped.add(this);
  }
}

export class CustomEvent extends Event {
  readonly detail: unknown;

  constructor(type: string, init?: Init & { detail?: unknown }) {
    super(type, init);
    this.detail = init?.detail ?? null;
  }
}

export class EventTarget {
  readonly #listeners = new Set<Listener>();

  addEventListener(type: string, callback: Callback | null, options?: Options): void {
    const { once, passive, signal } = Object(options);
    if (!callback || signal?.aborted || this.#find(type, callback, options)) return;
    const listener = { type: `${type}`, callback, capture: captures(options), once, passive };
    this.#listeners.add(listener);
    signal?.addEventListener("abort", () => this.#listeners.delete(listener));
  }

  removeEventListener(type: string, callback: Callback, options?: Options): void {
    this.#listeners.delete(this.#find(type, callback, options)!);
  }

  dispatchEvent(event: Event): boolean {
    if (!(event instanceof Event) || event.currentTarget) {
      throw new TypeError("Only an Event that is not under way can be dispatched");
    }
    event.target = event.currentTarget = this;
    for (const listener of [...this.#listeners]) {
      const { type, callback, once, passive } = listener;
      if (type !== event.type || stopped.has(event) || !this.#listeners.has(listener)) continue;
      if (once) this.#listeners.delete(listener);
      const { defaultPrevented } = event;
      try {
        if (typeof callback === "function") callback.call(this, event);
        else callback.handleEvent(event);
      } catch (thrown) {
        // It fails the run, and not the caller.
        Promise.reject(thrown);
      }
      if (passive) event.defaultPrevented = defaultPrevented;
    }
    event.currentTarget = null;
    stopped.delete(event);
    return !event.defaultPrevented;
  }

  #find(type: string, callback: Callback, options?: Options): Listener | undefined {
    return this.#listeners.values().find((one) =>
      one.type === `${type}` && one.callback === callback && one.capture === captures(options)
    );
  }
}

function captures(options?: Options): boolean {
  return !!(typeof options === "object" ? options?.capture : options);
}

export class AbortSignal extends EventTarget {
  reason: unknown;
  onabort: ((event: Event) => void) | null = null;

  constructor() {
    super();
    this.addEventListener("abort", (event) => this.onabort?.(event));
  }

  static abort(reason?: unknown): AbortSignal {
    return abort(new AbortSignal(), reason);
  }

  static timeout(delayMs: number): AbortSignal {
    const signal = new AbortSignal();
    TIMERS.setTimeout(
      () => abort(signal, new DOMException("The operation was aborted due to timeout", "TimeoutError")),
      delayMs,
    ).unref();
    return signal;
  }

  static any(signals: Iterable<AbortSignal>): AbortSignal {
    const signal = new AbortSignal();
    for (const one of signals) {
      if (one.aborted) return abort(signal, one.reason);
      one.addEventListener("abort", () => abort(signal, one.reason));
    }
    return signal;
  }

  get aborted(): boolean {
    return this.reason !== undefined;
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }
}

export class AbortController {
  readonly signal: AbortSignal = new AbortSignal();

  abort(reason?: unknown): void {
    abort(this.signal, reason);
  }
}

function abort(
  signal: AbortSignal,
  reason: unknown = new DOMException("This operation was aborted", "AbortError"),
): AbortSignal {
  if (signal.aborted) return signal;
  signal.reason = reason;
  signal.dispatchEvent(new Event("abort"));
  return signal;
}
