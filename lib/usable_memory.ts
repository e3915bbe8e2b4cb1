import process from "node:process";

/**
 * The machine's memory, or the limit of this process's control group if that is lower. With `withSwap`, the machine's swap
 * space counts too.
 */
export function usableMemoryBytes({ withSwap = false }: { withSwap?: boolean } = {}): number {
  const { total, swapTotal } = Deno.systemMemoryInfo();
  // Without a limit, `constrainedMemory` is 0 or huge.
  return Math.min(withSwap ? total + swapTotal : total, process.constrainedMemory() || Infinity);
}
