import type { Scripts } from "./script.ts";

/** The long runs of the seeded simulations. CI runs short forms of them as tests. */
export const SIMULATIONS: Scripts = {
  "state": {
    description:
      "100,000 schedules of copies that work apart and meet, 20,000 with a copy that lies, 10,000 over a connection that breaks, and 100 of bounded copies around a bucket",
    command:
      "LUX9_SCHEDULES=100000 deno test -A --no-check state/tree/simulation_test.ts && LUX9_SCHEDULES=20000 deno test -A --no-check state/tree/hostile_test.ts && LUX9_SCHEDULES=10000 deno test -A --no-check state/sync/simulation_test.ts state/sync/hostile_test.ts && LUX9_SCHEDULES=100 deno test -A --no-check tests/vaults/bounds_random_slow_test.ts",
  },
  "copies": {
    description:
      "100,000 schedules of copies with their databases, packs and logs, which are killed and lose power; goes on with --first SEED",
    command: "deno run -A --no-check state/testing/long_run.ts",
  },
  "documents": {
    description:
      "200 schedules of an application and file writers on three nodes in memory, and 5 on real nodes with one of the previous release; LUX9_SEED is the first",
    command:
      "LUX9_SCHEDULES=200 deno test -A --no-check servers/documents/model_test.ts && LUX9_SCHEDULES=5 deno test -A --no-check tests/documents/model_slow_test.ts",
  },
  "members": {
    description:
      "10,000 schedules of members that are apart, of whom some lie, and who agree in the end on who belongs to the mesh; LUX9_SEED is the first",
    command: "LUX9_SCHEDULES=10000 deno test -A --no-check mesh/membership/simulation_test.ts",
  },
  "overlay": {
    description:
      "1,000 nodes that choose neighbours through churn and a partition; LUX9_SEED is the first of three seeds",
    command:
      "LUX9_NODES=1000 LUX9_SCHEDULES=3 deno test -A --no-check mesh/network/overlay/simulation_test.ts",
  },
  "mesh": {
    description:
      "100,000 schedules of nodes that share a volume in a mesh, of whom some lie, crash or are removed; goes on with --first SEED",
    command: "deno run -A --no-check tests/simulated_mesh/long_run.ts",
  },
  "fanout": {
    description: "how many messages one change takes among 5 to 1,000 nodes, in virtual time",
    command: "deno run -A mesh/replication/anti_entropy/schedule/testing/schedule_bench.ts",
  },
  "agreed": {
    description:
      "100,000 seeded meshes of 1 to 7 voters with faults and liars; their histories go through Porcupine",
    command: "deno run -A tests/agreed/long_run.ts",
  },
};
