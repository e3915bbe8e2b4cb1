import { findTool } from "../find_tool.ts";
import { type LanguageName, LANGUAGES } from "../languages.ts";

/** The first tool of a language that is not here, and how to install it; undefined where all are. */
export async function missingTool(language: LanguageName): Promise<string | undefined> {
  for (const tool of LANGUAGES[language].tools) {
    const { found, detail } = await findTool(tool);
    if (!found) return `${tool.name} is missing (${detail.split("\n")[0]}): ${tool.install}`;
  }
}
