import { conformance } from "./steps.ts";
import { startIsolated } from "./subjects/isolated.ts";

conformance("isolated mem", () => startIsolated("mem"));
conformance("isolated host", () => startIsolated("host"));
