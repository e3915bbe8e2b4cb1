import { mustRun } from "../interop/command.ts";
import type { Network } from "../mesh/network.ts";

/** Puts a round trip of 50 ms between alpha and beta, with 20 Mbit/s and a router's queue each way. */
export async function makeFar(network: Network): Promise<void> {
  await network.delay("beta", 25);
  for (const host of ["alpha", "beta"]) {
    const [program, ...words] = network.on(host);
    const limit = "tc qdisc replace dev eth0 root tbf rate 20mbit burst 32k latency 100ms";
    await mustRun(program, [...words, ...limit.split(" ")]);
  }
}
