/** The driver `block`: a disk or an image as the file `data`. */
import type { Context, FileServer } from "lux9";
import { statusFiles } from "../status_files.ts";
import { withData } from "../with_data.ts";
import { Disk } from "./disk.ts";

export default function block({ options, setTrouble }: Context): FileServer {
  const disk = new Disk(options.device as string, options.write === true, setTrouble);
  return withData(statusFiles("status", () => disk.status()), disk);
}
