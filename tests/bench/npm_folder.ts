import { join } from "node:path";

/**
 * Installs packages into a folder of their own, since in this project's lock file everybody would fetch them. False, and
 * a line that says so, where npm cannot.
 */
export async function npmFolder(
  folder: string,
  dependencies: Readonly<Record<string, string>>,
): Promise<boolean> {
  await Deno.mkdir(folder, { recursive: true });
  const wanted = JSON.stringify({ private: true, type: "module", dependencies });
  if (await Deno.readTextFile(join(folder, "installed")).catch(() => "") === wanted) return true;
  await Deno.writeTextFile(join(folder, "package.json"), wanted);
  const args = ["install", "--omit=optional", "--no-audit", "--no-fund"];
  const npm = await new Deno.Command("npm", { args, cwd: folder }).output().catch(() => undefined);
  if (!npm?.success) {
    console.error(
      `npm could not install ${Object.keys(dependencies)[0]}, so there is nothing to compare with`,
    );
    return false;
  }
  await Deno.writeTextFile(join(folder, "installed"), wanted);
  return true;
}
