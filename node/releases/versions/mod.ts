/**
 * Versions of Lux9 side by side in a home, and the keeper: the process that runs one of them, tries a new one, and goes back.
 *
 * @module
 */
export { UpdateSupervisor } from "./update_supervisor.ts";
export { KeeperLink } from "./keeper_link.ts";
export { launchCommand } from "./launch_command.ts";
export { COUNTS_STARTS_VARIABLE } from "./messages.ts";
export { CRASH_LOOP, Starts } from "./starts.ts";
export { rollbackRefusal, type Trial, type VersionsState } from "./state.ts";
export { VersionsFolder } from "./versions_folder.ts";
export { recordWayBack, retreat, wayBack } from "./way_back.ts";
export { convertibleVaults } from "./outgrown.ts";
