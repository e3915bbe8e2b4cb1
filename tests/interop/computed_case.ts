import { jqMissing, SMALL } from "./flows/computed_data.ts";
import type { FlowsResult } from "./flows/flows.ts";
import { interopTest, mustPass } from "./interop_test_case.ts";
import { computingMissing } from "./server.ts";

const REQUEST = { size: SMALL, only: Deno.env.get("LUX9_TEST_FLOW"), timeoutMs: 240_000 };

/** Declares the test that runs the flows with computed files, on little data, through one client. */
export function testComputedFlows(
  client: string,
  clientMissing: string | undefined,
  run: (request: typeof REQUEST) => Promise<FlowsResult>,
): void {
  const missing = computingMissing() ?? clientMissing;
  const noJq = jqMissing();
  if (missing === undefined && noJq !== undefined) {
    console.log(`SKIP what jq prints is not compared with: ${noJq}`);
  }
  interopTest(`${client}: flows with computed files`, missing, async (t) => {
    await mustPass(t, await run(REQUEST));
  });
}
