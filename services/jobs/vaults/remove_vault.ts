import type { Tree } from "../../../9p/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { FrontEnd } from "../front_end.ts";
import { askVaults, vaultArgument } from "./client.ts";

/** The job of `lux9 vault rm`, once its losses are announced. Returns the line that says what has happened. */
export async function removeVault(
  ui: FrontEnd,
  tree: Tree,
  { volume, vault, drops }: { volume: string; vault: string; drops: boolean },
): Promise<string> {
  const command = { do: "rm", volume, vault: vaultArgument(vault), drops };
  const { warnings = [] } = await askVaults<{ warnings?: string[] }>(ui, tree, command);
  for (const text of warnings) ui.warn(visible(text));
  return visible(
    drops
      ? `Deleted ${volume} from ${vault}`
      : `This node no longer stores ${volume} in ${vault}. The copy there stays`,
  );
}
