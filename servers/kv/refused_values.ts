import { RefusedTexts } from "../../lib/saves/mod.ts";

/** For one user. */
const BYTES_MAX = 16 * 1024 * 1024;
const REPORTED_MAX = 3;

/** The folder `refused`: values that could not be stored. `report` gets the text for `lux9 status`. */
export function refusedValues(stateFolder: string, report: (text: string | undefined) => void): RefusedTexts {
  const refused = new RefusedTexts(`${stateFolder}/refused`, { shownAt: "refused", bytesMax: BYTES_MAX });
  refused.onChange = () => {
    const lines = refused.reports().map(({ file, text }) => `${file} ${text}`);
    const more = lines.length > REPORTED_MAX ? ["refused has more"] : [];
    report([...lines.slice(0, REPORTED_MAX), ...more].join("; ") || undefined);
  };
  refused.onChange();
  return refused;
}
