import { exists } from "../../os/mod.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";

Deno.test("a conflict file follows a renamed file in the folder, as it does in the volume", async () => {
  using scratch = tempFolder();
  const [a, b, folder] = ["a", "b", "folder"].map((name) => `${scratch.path}/${name}`);
  Deno.mkdirSync(a);
  const put = (home: string, text: string) => {
    Deno.writeTextFileSync(`${scratch.path}/text`, text);
    return ok("put", "--home", home, `${scratch.path}/text`, "/data/x.bin");
  };
  await using _first = await TestNode.start({ home: a, data: "volume" });
  await put(a, "0");
  await ok("volume", "clone", "--home", b, a, "data");
  await using _second = await TestNode.start({ home: b, data: "volume" });
  await put(a, "1");
  await put(b, "2");
  await ok("sync", "--home", a, b);
  await ok("folder", "add", "--home", a, folder, "/data");
  const { name } = [...Deno.readDirSync(folder)].find(({ name }) => name.includes(".conflict-"))!;

  Deno.renameSync(`${folder}/x.bin`, `${folder}/y.bin`);
  await until(
    "the conflict file has the new name",
    () => exists(`${folder}/${name.replace("x", "y")}`) && !exists(`${folder}/${name}`),
    20_000,
  );
});
