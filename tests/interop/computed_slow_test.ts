import { computedHere } from "./computed.ts";
import { testComputedFlows } from "./computed_case.ts";
import { ninepfuseMissing } from "./ninepfuse.ts";

testComputedFlows("9pfuse", ninepfuseMissing(), computedHere);
