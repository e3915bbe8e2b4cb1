/** The driver `serial`: `data`, `ctl` and `status` of a serial line. */
import { type Context, errnoOf, type FileServer, NineError, reasonOf } from "lux9";
import { replaceFile } from "../../../os/mod.ts";
import { statusFiles } from "../status_files.ts";
import { settingsOf, wordsOf } from "../tty/line_settings.ts";
import { withData } from "../with_data.ts";
import { SerialLine } from "./serial_line.ts";

let serial: SerialLine | undefined;

export default async function ({ options, stateFolder, setTrouble }: Context): Promise<FileServer> {
  const { device, line: configured = "" } = options as { device: string; line?: string };
  // The settings of `ctl` outlast the process, or a crash would garble the line. A change of lux9.yaml ends them.
  const file = `${stateFolder}/serial-line`;
  const key = JSON.stringify([device, configured]);
  const [keptKey, kept] = (await Deno.readTextFile(file).catch(() => "")).split("\n");
  if (keptKey !== key) await Deno.remove(file).catch(() => {});
  const line = serial = new SerialLine(device, settingsOf(keptKey === key ? kept : configured), setTrouble);
  const keep = (words: string) =>
    replaceFile(file, `${key}\n${words}\n`).catch((thrown) => {
      throw new NineError(
        errnoOf(thrown),
        `The line has ${words} only until its driver restarts: ${reasonOf(thrown)}`,
      );
    });
  return withData({
    ctl: {
      read: () => `${wordsOf(line.port.tty.settings)}\n`,
      async write(text, call) {
        const before = line.port.settings;
        try {
          await line.command(text, call);
        } finally {
          const { settings } = line.port;
          if (settings !== before) await keep(wordsOf(settings));
        }
      },
    },
    ...statusFiles("status", () => line.status()),
  }, line);
}

export async function stop(): Promise<void> {
  await serial?.port[Symbol.asyncDispose]();
}
