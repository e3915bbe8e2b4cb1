import { ARCHIVES } from "./archives.ts";
import { MESSAGES } from "./messages.ts";
import { MODULES } from "./modules.ts";
import { PARSERS } from "./parsers.ts";
import { QUOTES } from "./quotes.ts";

export const ALL_PARSERS = Object.entries({ ...PARSERS, ...MESSAGES, ...MODULES, ...ARCHIVES, ...QUOTES });
