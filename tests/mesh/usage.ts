import { MIB, openDescriptors, rssBytes } from "../support/process.ts";
import type { LabNode } from "./lab.ts";

/** What nodes take at one moment. */
export interface Usage {
  readonly minutes: number;
  readonly of: Readonly<Record<string, { readonly mib: number; readonly descriptors: number }>>;
}

export function usageOf(nodes: readonly LabNode[], minutes: number): Usage {
  const each = nodes.map(({ name, node: { pid } }) =>
    [name, { mib: rssBytes(pid) / MIB, descriptors: openDescriptors(pid) }] as const
  );
  return { minutes, of: Object.fromEntries(each) };
}

/** How fast a node's memory grows: the line through all points with the least squares. */
export function mibPerMinute(name: string, usages: readonly Usage[]): number {
  const mean = (numbers: readonly number[]) => numbers.reduce((sum, one) => sum + one, 0) / numbers.length;
  const x = usages.map(({ minutes }) => minutes);
  const y = usages.map(({ of }) => of[name].mib);
  const xMean = mean(x);
  const yMean = mean(y);
  const spread = mean(x.map((one) => (one - xMean) ** 2));
  return spread === 0 ? 0 : mean(x.map((one, i) => (one - xMean) * (y[i] - yMean))) / spread;
}

/** How many more a node has open at the end than at first, both times at rest. */
export function descriptorsKept(name: string, usages: readonly Usage[]): number {
  return usages.at(-1)!.of[name].descriptors - usages[0].of[name].descriptors;
}
