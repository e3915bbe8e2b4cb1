import { type BackOff, backOffMs, type ErrorKind } from "../../os/mod.ts";

/** Delays before the second and later restarts in a row. The first has none. */
export const BACK_OFF: BackOff = { firstMs: 100, lastMs: 5000 };
/** A child that has been ready for this long is healthy again: its next crash counts as the first. */
export const STABLE_MS = 5000;
/** How long a child may take to stop before it is killed, and to die before that is reported. */
export const STOP_MS = 3000;
/** This many failures in a row are a crash loop. */
const LOOP_FAILURES = 3;

export const COMMANDS = ["start", "stop", "restart", "kill"] as const;
export type Command = typeof COMMANDS[number];

export type Event =
  /** `need`: there is work for it. Unlike `start`, that overrides neither `stop` nor a back-off. */
  | { readonly kind: Command | "need" | "ready" | "deadline" }
  /** Without a reason, it exited because it had nothing to do. */
  | { readonly kind: "exited"; readonly reason?: string; readonly errorKind?: ErrorKind };

export type Action =
  | { readonly kind: "spawn" }
  | { readonly kind: "stop" | "kill"; readonly reason: string }
  | { readonly kind: "log"; readonly text: string };

export type Phase =
  /** No instance exists. `resting` ends when it is needed, `waiting` at the deadline, `stopped` by `start`. */
  | { readonly name: "resting" | "waiting" | "stopped" }
  | { readonly name: "starting" | "running" }
  /** `by` decides what follows the exit. `signal` is the last that the instance got; `ignored` if it outlived a kill. */
  | {
    readonly name: "stopping";
    readonly by: Exclude<Command, "start">;
    readonly reason: string;
    readonly signal: "stop" | "kill" | "ignored";
  };

export interface State {
  readonly phase: Phase;
  /** When the next `deadline` event is due. */
  readonly deadlineMs?: number;
  /** Crashes and failed starts since it was last healthy. */
  readonly failures: number;
  /** Instances that replaced a dead one. Waking from rest is no restart, and neither is a start after `stop`. */
  readonly restarts: number;
  readonly death?: Cause & { readonly atMs: number };
}

/** Why an instance has died. */
interface Cause {
  readonly reason: string;
  readonly errorKind?: ErrorKind;
}

export const INITIAL: State = { phase: { name: "resting" }, failures: 0, restarts: 0 };

type Step = readonly [State, ...Action[]];

const REASONS = { kill: "killed on request", stop: "stopped on request", restart: "restarted on request" };

/**
 * The next state of one child, and what to do for it. One deadline serves all phases, as in s6-supervise; the first crash
 * restarts at once and later ones back off, as in MINIX 3's reincarnation server.
 *
 * 1. At most one instance exists: the next is spawned only after `exited`.
 * 2. After a death it is spawned again, at once or at a deadline, unless it was told to stop.
 * 3. Every death is logged and remembered. An exit for lack of work is no death.
 */
export function step(state: State, event: Event, nowMs: number, backOff = BACK_OFF): Step {
  const { phase } = state;
  const { kind } = event;
  switch (phase.name) {
    case "resting":
    case "waiting":
    case "stopped": {
      if (kind === "stop") return [enter(state, { name: "stopped" }), log(REASONS.stop)];
      const isDue = kind === "start" || kind === "restart" ||
        kind === "need" && phase.name === "resting" || kind === "deadline" && phase.name === "waiting";
      return isDue ? spawn(state, phase.name === "waiting") : [state];
    }
    case "starting":
    case "running":
      if (kind === "ready") {
        const deadlineMs = state.failures > 0 ? nowMs + STABLE_MS : undefined;
        return [enter(state, { name: "running" }, deadlineMs), log("running")];
      }
      if (kind === "deadline") return [{ ...enter(state, phase), failures: 0 }];
      if (kind === "stop" || kind === "restart" || kind === "kill") {
        const signal = kind === "kill" ? kind : "stop";
        const reason = REASONS[kind];
        const stopping = enter(state, { name: "stopping", by: kind, reason, signal }, nowMs + STOP_MS);
        return [stopping, { kind: signal, reason }];
      }
      if (kind !== "exited") return [state];
      if (event.reason !== undefined) {
        return died(state, "kill", { reason: event.reason, errorKind: event.errorKind }, nowMs, backOff);
      }
      return [{ ...enter(state, { name: "resting" }), failures: 0 }, log("resting")];
    case "stopping":
      if (kind === "exited") return died(state, phase.by, { reason: phase.reason }, nowMs, backOff);
      if (kind === "stop") return [{ ...state, phase: { ...phase, by: "stop" } }];
      if ((kind === "start" || kind === "restart") && phase.by === "stop") {
        return [{ ...state, phase: { ...phase, by: "restart" } }];
      }
      if ((kind === "kill" || kind === "deadline") && phase.signal === "stop") {
        return [enter(state, { ...phase, signal: "kill" }, nowMs + STOP_MS), {
          kind: "kill",
          reason: phase.reason,
        }];
      }
      if (kind !== "deadline") return [state];
      return [enter(state, { ...phase, signal: "ignored" }), log("does not end")];
  }
}

/** The child's trouble, for the status. */
export function lastErrorOf({ phase, failures, death }: State): string | undefined {
  if (phase.name === "stopped") return "is stopped";
  if (phase.name === "stopping" && phase.signal === "ignored") return "was killed and does not end";
  if (failures >= LOOP_FAILURES) return `has died ${failures} times in a row (${death!.reason})`;
}

function died(state: State, by: Command, cause: Cause, nowMs: number, backOff: BackOff): Step {
  const { reason } = cause;
  const failures = by === "kill" ? state.failures + 1 : 0;
  const dead = { ...state, failures, death: { ...cause, atMs: nowMs } };
  if (by === "stop") return [enter(dead, { name: "stopped" }), log(REASONS.stop)];
  const delayMs = backOffMs(backOff, failures - 1);
  if (delayMs === 0) return [...spawn(dead, true), log(`died: ${reason}`)];
  return [
    enter(dead, { name: "waiting" }, nowMs + delayMs),
    log(`died: ${reason}; next start in ${delayMs} ms`),
  ];
}

function spawn(state: State, isRestart: boolean): Step {
  const restarts = state.restarts + Number(isRestart);
  return [{ ...enter(state, { name: "starting" }), restarts }, { kind: "spawn" }];
}

function enter(state: State, phase: Phase, deadlineMs?: number): State {
  return { ...state, phase, deadlineMs };
}

function log(text: string): Action {
  return { kind: "log", text };
}
