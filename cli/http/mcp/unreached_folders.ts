import { startingPlaces } from "../../../faces/client/places/mod.ts";
import { isWithin } from "../../../os/mod.ts";
import { note, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { connectToNode } from "../../base/connect.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";

/**
 * For a session with the default scope. That scope cannot grow, since existing configurations rely on it, so the user
 * gets the options for the folders outside it. Returns a notice for the agent, which does not name those folders.
 */
export async function reportUnreachedFolders(home: string): Promise<string | undefined> {
  await using tree = await connectToNode({ home });
  const listed = (await startingPlaces(tree)).filter(({ isListed }) => isListed);
  const outside = listed.filter(({ path }) => !isWithin(path, "/data"));
  if (outside.length === 0) return undefined;
  const options = listed.map(({ path }) => `--scope ${shellWord(`${path}:write`)}`).join(" ");
  note(`The agent reaches only /data. To give it all your folders, use: lux9 mcp ${visible(options)}`);
  return `The user has ${
    counted(outside.length, "folder")
  } outside /data, which this session may not read. ` +
    "If files seem to be missing, tell the user to add --scope PATH:read or --scope PATH:write to the arguments " +
    "of lux9 mcp. In a terminal, lux9 mcp prints these options for all folders.";
}
