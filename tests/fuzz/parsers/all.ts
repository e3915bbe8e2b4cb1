import { ARCHIVES } from "./archives.ts";
import { BACKUPS } from "./backups.ts";
import { DOCUMENTS } from "./documents.ts";
import { HOSTING } from "./hosting.ts";
import { WEB } from "./web.ts";
import { MACHINE } from "./machine.ts";
import { MESH } from "./mesh.ts";
import { MESSAGES } from "./messages.ts";
import { MODULES } from "./modules.ts";
import { PARSERS } from "./parsers.ts";
import { QUOTES } from "./quotes.ts";
import { RESTORE_POINTS } from "./restore_points.ts";
import { SCRIPTS } from "./scripts.ts";
import { SETTINGS } from "./settings.ts";
import { STATE_FILES } from "./state_files.ts";
import { TRANSLATORS } from "./translators.ts";
import { LISTINGS } from "./listings.ts";

export const ALL_PARSERS = Object.entries({
  ...PARSERS,
  ...MESSAGES,
  ...MODULES,
  ...DOCUMENTS,
  ...HOSTING,
  ...WEB,
  ...LISTINGS,
  ...ARCHIVES,
  ...QUOTES,
  ...MESH,
  ...RESTORE_POINTS,
  ...BACKUPS,
  ...SCRIPTS,
  ...SETTINGS,
  ...TRANSLATORS,
  ...MACHINE,
  ...STATE_FILES,
});
