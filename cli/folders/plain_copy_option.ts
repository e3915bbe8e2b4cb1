import { Option } from "commander";

export function plainCopyOption(): Option {
  return new Option("--allow-plain-copy", "copy an encrypted folder into a plain data directory");
}
