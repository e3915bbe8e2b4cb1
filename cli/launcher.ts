import { fileURLToPath } from "node:url";

/** The script that starts this program. */
export const LAUNCHER = fileURLToPath(new URL("../lux9", import.meta.url));
