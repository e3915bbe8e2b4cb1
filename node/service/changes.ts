import type { Change } from "../config/mod.ts";

/** The changes from one list of a key to the next. Each item is given as its description, which follows the verb. */
export function listChanges(
  key: string,
  running: readonly string[],
  next: readonly string[],
  [add, remove] = ["add", "remove"],
): Change[] {
  return [
    ...without(running, next).map((text): Change => ({ key, action: "remove", text: `${remove} ${text}` })),
    ...without(next, running).map((text): Change => ({ key, action: "add", text: `${add} ${text}` })),
  ];
}

/** Adds a remark to the change that has this text, for the user who reads the plan. */
export function addRemark(changes: Change[], text: string, remark: string): void {
  const at = changes.findIndex((change) => change.text === text);
  if (at !== -1) changes[at] = { ...changes[at], text: `${text} (${remark})` };
}

/** The change of a key that is one value, if any. */
export function valueChanges(key: string, running: unknown, next: unknown, more?: Partial<Change>): Change[] {
  const [was, is] = [running, next].map((value) => JSON.stringify(value) ?? "the default");
  return was === is ? [] : [{ key, action: "change", text: `change from ${was} to ${is}`, ...more }];
}

/** An item that occurs twice in `all` and once in `others` stays once. */
export function without(all: readonly string[], others: readonly string[]): string[] {
  const rest = [...all];
  for (const one of others) if (rest.includes(one)) rest.splice(rest.indexOf(one), 1);
  return rest;
}

/** Adds the listeners of command-line flags, except those that lux9.yaml has too. Each port 0 is a different port. */
export function withFlags(configured: readonly string[], flags: readonly string[]): string[] {
  return [
    ...configured,
    ...flags.filter((text) => !configured.includes(text) || /(^|[:!])0(,|$)/.test(text)),
  ];
}

/** Runs every step, also after one has failed, and then throws the first failure. */
export async function runAll(steps: Iterable<() => unknown>): Promise<void> {
  const failures: unknown[] = [];
  for (const step of steps) {
    try {
      await step();
    } catch (thrown) {
      failures.push(thrown);
    }
  }
  if (failures.length > 0) throw failures[0];
}
