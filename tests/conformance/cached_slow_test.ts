import { conformance } from "./steps.ts";
import { startCached } from "./subjects/cached.ts";

conformance("another node's tree through the cache", startCached);
