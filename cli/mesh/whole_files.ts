import { hash } from "node:crypto";
import { type CopySide, splitPath } from "../../9p/mod.ts";
import { Errno, errnoOf, joinPath } from "../../os/mod.ts";

/**
 * A target whose new files get their names only when they are written, so that a killed command leaves none in part. The
 * temporary name follows from the real one, so the next run removes what the last has left.
 */
export function wholeFiles(side: CopySide): CopySide {
  return {
    ...side,
    async create(path, mode, signal) {
      const { dir, name } = splitPath(path);
      const part = joinPath(dir, `.lux9-part-${hash("sha256", name, "hex").slice(0, 24)}`);
      const file = await side.create(part, mode, signal).catch(async (thrown) => {
        if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
        await side.remove(part, signal);
        return await side.create(part, mode, signal);
      });
      const write = file.write.bind(file);
      file.write = async (source, options) => {
        try {
          await write(source, options);
          await side.rename(part, path, signal);
        } catch (thrown) {
          await side.remove(part);
          throw thrown;
        }
      };
      return file;
    },
  };
}
