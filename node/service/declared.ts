import { exportsOutside, KEYS, namedParts } from "../config/mod.ts";
import { NAMES_WITHOUT_SERVICE } from "../home/mod.ts";
import type { Declaration, Declared } from "./declaration.ts";

/** Sums up the declarations of a node's services. */
export function declaredBy(services: readonly object[]): Declared {
  const all = services as readonly Declaration[];
  const paths = merged("path", all.map(({ paths }) => paths));
  const reserved = [...paths].flatMap(([name, { isReserved }]) => isReserved ? [name] : []);
  const keys = Object.fromEntries(merged("key", all.map(({ keys }) => keys)));
  return {
    paths,
    keys: { ...KEYS, ...keys, export: exportsOutside(reserved) },
    home: [...NAMES_WITHOUT_SERVICE, ...all.flatMap(({ home = [] }) => home)],
    streams: merged("stream", all.map(({ streams }) => streams)),
    partServers: (config) => namedParts(config, all.flatMap((one) => one.servers?.(config) ?? [])),
  };
}

function merged<T>(
  noun: string,
  records: readonly (Readonly<Record<string, T>> | undefined)[],
): Map<string, T> {
  const all = new Map<string, T>();
  for (const [name, value] of records.flatMap((record = {}) => Object.entries(record))) {
    if (all.has(name)) throw new Error(`Two services declare the ${noun} ${name}: rename the new one`);
    all.set(name, value);
  }
  return all;
}
