import { computedInGuest } from "./computed.ts";
import { testComputedFlows } from "./computed_case.ts";
import { guestMissing } from "./guest/mod.ts";

testComputedFlows(
  "Linux 9p2000.L",
  await guestMissing(),
  (request) => computedInGuest({ ...request, version: "9p2000.L" }),
);
