import { conformance } from "./steps.ts";
import { startAnnexes } from "./subjects/volume.ts";

const NAME = "conformance: local folders";

if (Deno.uid() === 0) conformance("local folders", startAnnexes);
else Deno.test(NAME, () => console.log(`SKIP ${NAME}: only root makes devices and gives files away`));
