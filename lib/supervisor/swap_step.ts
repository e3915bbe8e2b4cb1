/** The time for each step of a swap. Clients wait during all steps but `load` and `restart`. */
export const STEP_MS: Readonly<Record<SwapJob, number>> = {
  load: 30_000,
  restart: 30_000,
  hold: 5000,
  save: 10_000,
  stop: 10_000,
  switch: 10_000,
  return: 30_000,
};

/** A step that takes time. It ends with the event `done` or `failed`, unless it is abandoned. */
export type SwapJob =
  /** Load the new version beside the old, and start it if the old one keeps no files. */
  | "load"
  /** No instance serves, so there is nothing to hand over: have the supervisor start the new version. */
  | "restart"
  /** Hold new requests, and finish or take back the running ones. */
  | "hold"
  | "save"
  /** Stop the old instance, because it keeps files that the new one will open. */
  | "stop"
  /** Start the new instance if it has not started, give it the saved state, and open the clients' files there. */
  | "switch"
  /** The same with a fresh instance of the old version, after a switch that failed behind a `stop`. */
  | "return";

export interface Versions<V> {
  /** The version that the supervisor starts. */
  readonly current: V;
  /** The target of a rollback. */
  readonly previous?: V;
}

export interface SwapState<V> extends Versions<V> {
  /** Until `endMs`, a death brings `before` back, with what is left of its own probation. */
  readonly probation?: { readonly endMs: number; readonly before: Omit<SwapState<V>, "swap"> };
  readonly swap?: Swap<V>;
  /** The version that died in probation, until `current` has started: it may be the only one that reads the state folder. */
  readonly abandoned?: V;
}

interface SwapOrder<V> {
  readonly next: V;
  readonly probationMs: number;
  /** It comes from a configuration. */
  readonly isApplied: boolean;
}

interface Swap<V> extends SwapOrder<V> {
  readonly job: SwapJob;
  readonly endMs: number;
  /** The old instance was told to stop. */
  readonly isOldGone?: boolean;
  /** Why the old version returns. */
  readonly failure?: string;
}

export type SwapEvent<V> =
  | { readonly kind: "swap" } & SwapOrder<V>
  /** After `load`, `isServing` says whether an old instance serves. After `save`, `keepsFiles` whether it has state on disk. */
  | { readonly kind: "done"; readonly isServing?: boolean; readonly keepsFiles?: boolean }
  /** `died`: the supervisor's instance crashed or hung. `cancel`: the supervisor is stopping it on request. */
  | { readonly kind: "failed" | "died" | "cancel"; readonly reason: string }
  /** `unstartable` comes in place of `died` when the supervisor's instance has failed to start several times. */
  | { readonly kind: "unstartable"; readonly reason: string }
  /** `started`: the supervisor's instance serves. */
  | { readonly kind: "deadline" | "started" };

export type SwapAction =
  | { readonly kind: "run"; readonly job: SwapJob }
  /** Ends the running job, and kills the instance that was being prepared. */
  | { readonly kind: "abandon" }
  /** The prepared instance serves from now on. The old one is stopped. */
  | { readonly kind: "promote" }
  /** Lets the held requests go on. */
  | { readonly kind: "release" }
  /** No instance serves: tells the supervisor that its instance has exited. */
  | { readonly kind: "lose"; readonly reason: string }
  /** The versions have changed: writes them down. `isFallback` after a death in probation. */
  | { readonly kind: "record"; readonly isFallback: boolean }
  /** The outcome for the user who asked for the swap. */
  | { readonly kind: "answer"; readonly failure?: string }
  | { readonly kind: "note"; readonly step: SwapNote; readonly reason?: string };

export type SwapNote = SwapJob | "swapped" | "failed" | "passed" | "fallback" | "forward";

type Step<V> = readonly [SwapState<V>, ...SwapAction[]];

/**
 * The next state of one server's versions, and what to do for it. It works beside `step`, which restarts the server and
 * does not notice a swap. As in MINIX 3, the new instance is made beside the old, and a death during the update rolls back.
 *
 * 1. `current` changes only when the new version serves, when it dies in probation, and when the old one then cannot start.
 * 2. State is saved only while requests are held, and they stay held until an instance has that state.
 * 3. Two instances never have the same files open: an old one that keeps files has exited before `switch`.
 * 4. Every swap is answered once, every hold is released, and each step has a deadline.
 *
 * The caller sends `swap` only while none is under way.
 */
export function swapStep<V extends { readonly id: string }>(
  state: SwapState<V>,
  event: SwapEvent<V>,
  nowMs: number,
): Step<V> {
  const { swap, probation } = state;
  switch (event.kind) {
    case "swap":
      if (swap) throw new Error("A swap is under way already");
      return run(state, event, "load", nowMs);
    case "done":
      return swap ? proceed(state, swap, event, nowMs) : [state];
    case "failed":
      return swap ? fail(state, swap, event.reason, nowMs) : [state];
    case "cancel":
      return swap ? giveUp(state, swap, swap.failure ?? event.reason) : [state];
    case "started":
      return [{ ...state, abandoned: undefined }];
    case "unstartable":
      if (!state.abandoned || swap && swap.job !== "load") {
        return swapStep(state, { ...event, kind: "died" }, nowMs);
      }
      return [
        { current: state.abandoned, previous: state.current, swap },
        note("forward", event.reason),
        { kind: "record", isFallback: true },
      ];
    case "died": {
      if (swap?.job === "restart") return giveUp(state, swap, event.reason);
      // The exit of an instance that was told to stop is the end of the job `stop`.
      if (swap?.isOldGone) return [state];
      // The new version may be the cure for a crash loop, so it goes on loading.
      const [after, ...actions]: Step<V> = swap && swap.job !== "load"
        ? giveUp(state, swap, `the old version died: ${event.reason}`)
        : [state];
      if (!probation) return [after, ...actions];
      return [
        {
          ...versionsAt(probation.before, nowMs),
          swap: after.swap,
          abandoned: state.abandoned ?? state.current,
        },
        ...actions,
        note("fallback", event.reason),
        { kind: "record", isFallback: true },
      ];
    }
    case "deadline":
      if (probation && probation.endMs <= nowMs) return [{ ...state, probation: undefined }, note("passed")];
      if (!swap || swap.endMs > nowMs) return [state];
      return fail(state, swap, `${LATE[swap.job]} within ${STEP_MS[swap.job] / 1000} s`, nowMs);
  }
}

/** When the next `deadline` event is due; Infinity if none is. */
export function swapDeadlineMs({ swap, probation }: SwapState<unknown>): number {
  return Math.min(swap?.endMs ?? Infinity, probation?.endMs ?? Infinity);
}

const LATE: Readonly<Record<SwapJob, string>> = {
  load: "it did not load",
  restart: "it did not start",
  hold: "the old version did not finish its requests",
  save: "the old version did not save its state",
  stop: "the old version did not stop",
  switch: "it did not start and restore the state",
  return: "it did not start",
};

function proceed<V extends { readonly id: string }>(
  state: SwapState<V>,
  swap: Swap<V>,
  { isServing, keepsFiles }: Extract<SwapEvent<V>, { kind: "done" }>,
  nowMs: number,
): Step<V> {
  switch (swap.job) {
    case "load":
      return run(state, swap, isServing ? "hold" : "restart", nowMs);
    case "hold":
      return run(state, swap, "save", nowMs);
    case "save":
      return run(state, { ...swap, isOldGone: keepsFiles }, keepsFiles ? "stop" : "switch", nowMs);
    case "stop":
      return run(state, swap, "switch", nowMs);
    case "return":
      return [
        { ...state, swap: undefined },
        { kind: "promote" },
        { kind: "release" },
        { kind: "answer", failure: swap.failure },
      ];
    case "restart":
    case "switch": {
      const handOver: SwapAction[] = swap.job === "switch" ? [{ kind: "promote" }, { kind: "release" }] : [];
      return [
        swapped(versionsAt(state, nowMs), swap, nowMs),
        ...handOver,
        note("swapped"),
        { kind: "record", isFallback: false },
        { kind: "answer" },
      ];
    }
  }
}

function swapped<V extends { readonly id: string }>(
  before: SwapState<V>,
  { next, probationMs, isApplied }: SwapOrder<V>,
  nowMs: number,
): SwapState<V> {
  const { current, probation } = before;
  const endMs = nowMs + probationMs;
  if (next.id === current.id) {
    // The same code again must still prove itself.
    return {
      ...before,
      probation: { before, ...probation, endMs: Math.max(endMs, probation?.endMs ?? 0) },
    };
  }
  // A configuration was undone. A crash must not bring its version back.
  if (isApplied && next.id === probation?.before.current.id) return versionsAt(probation.before, nowMs);
  return { current: next, previous: current, probation: { endMs, before } };
}

/** Without a swap, and without the probations that have ended. */
function versionsAt<V>({ current, previous, probation }: SwapState<V>, nowMs: number): SwapState<V> {
  if (!probation || probation.endMs <= nowMs) return { current, previous };
  return { current, previous, probation: { ...probation, before: versionsAt(probation.before, nowMs) } };
}

function fail<V>(state: SwapState<V>, swap: Swap<V>, reason: string, nowMs: number): Step<V> {
  if (swap.job === "return") {
    return giveUp(state, swap, `${swap.failure}; the old version then failed too: ${reason}`);
  }
  if (!swap.isOldGone) return giveUp(state, swap, reason);
  const [returning, ...actions] = run(state, { ...swap, failure: reason }, "return", nowMs);
  return [returning, { kind: "abandon" }, note("failed", reason), ...actions];
}

function giveUp<V>(state: SwapState<V>, { job, isOldGone }: Swap<V>, reason: string): Step<V> {
  const actions: SwapAction[] = [{ kind: "abandon" }, note("failed", reason)];
  if (isOldGone) actions.push({ kind: "lose", reason });
  if (job !== "load" && job !== "restart") actions.push({ kind: "release" });
  return [{ ...state, swap: undefined }, ...actions, { kind: "answer", failure: reason }];
}

function run<V>(
  state: SwapState<V>,
  swap: Omit<Swap<V>, "job" | "endMs">,
  job: SwapJob,
  nowMs: number,
): Step<V> {
  return [{ ...state, swap: { ...swap, job, endMs: nowMs + STEP_MS[job] } }, note(job), { kind: "run", job }];
}

function note(step: SwapNote, reason?: string): SwapAction {
  return { kind: "note", step, reason };
}
