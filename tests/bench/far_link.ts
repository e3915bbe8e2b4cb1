import { mustRun } from "../interop/command.ts";
import type { Network } from "../mesh/network.ts";

/** Puts a round trip of 50 ms between alpha and beta, with 20 Mbit/s and a router's queue each way. */
export async function makeFar(network: Network): Promise<void> {
  await network.delay("beta", 25);
  await limitRate(network, 20);
}

/** Limits what alpha and beta each send. The bucket holds some milliseconds, so that a late timer costs no throughput. */
export async function limitRate(network: Network, megabits: number): Promise<void> {
  for (const host of ["alpha", "beta"]) {
    const [program, ...words] = network.on(host);
    const limit = `tc qdisc replace dev eth0 root tbf rate ${megabits}mbit burst ${
      Math.max(32, megabits)
    }k latency 100ms`;
    await mustRun(program, [...words, ...limit.split(" ")]);
  }
}

export async function removeRateLimit(network: Network): Promise<void> {
  for (const host of ["alpha", "beta"]) {
    const [program, ...words] = network.on(host);
    await mustRun(program, [...words, "tc", "qdisc", "del", "dev", "eth0", "root"]);
  }
}
