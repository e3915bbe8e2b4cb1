// The quick tier's round trip through the rules of 9P.
import { conformance } from "./steps.ts";
import { startLater, startMem } from "./subjects/mem.ts";

conformance("mem", startMem);
conformance("mem, answering later", startLater);
