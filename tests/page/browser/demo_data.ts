/** A household's documents and photos, generated for the manual's screenshots. */
import { Buffer } from "node:buffer";
import type { Page } from "playwright-core";

const PHOTOS = 18;
const EXPENSES = `date,category,item,euro
2026-05-14,travel,Night train,148
2026-05-15,lodging,Guest house in Alfama,285
2026-05-15,food,Dinner at the market,42
2026-05-16,travel,Tram passes,14
2026-05-16,food,Bakery in Belém,9
`;

export const photoName = (index: number): string => `IMG_${2041 + index}.jpg`;

export function tripPlan(travel: string, ...outings: string[]): string {
  const items = [travel, "Three nights in Alfama", "Tram 28 to the castle", ...outings];
  return `# Lisbon in May\n\n${items.map((item) => `- ${item}\n`).join("")}`;
}

/** Creates `Documents` and `Pictures` in `folder`. The browser paints the photos. */
export async function writeDemoData(page: Page, folder: string): Promise<void> {
  const documents = {
    "expenses.csv": EXPENSES,
    "lisbon.md": tripPlan("Fly on Friday"),
    "packing list.txt": "Passports\nWalking shoes\nCamera and charger\n",
    "House/meter readings.csv": "month,kWh\nMarch,212\nApril,187\n",
    "Recipes/bread.md": "# Bread\n\n500 g flour, 350 g water, 10 g salt, 100 g starter\n",
  };
  for (const name of ["Documents/House", "Documents/Recipes", "Pictures/Mountains"]) {
    await Deno.mkdir(`${folder}/${name}`, { recursive: true });
  }
  for (const [name, text] of Object.entries(documents)) {
    await Deno.writeTextFile(`${folder}/Documents/${name}`, text);
  }
  for (let index = 0; index < PHOTOS; index++) {
    const jpeg = Buffer.from(await page.evaluate(paintLandscape, index), "base64");
    await Deno.writeFile(`${folder}/Pictures/Mountains/${photoName(index)}`, jpeg);
  }
}

/** Runs in the browser. Returns a JPEG of mountain ridges in base64, the same for the same seed. */
function paintLandscape(seed: number): string {
  const palettes = [
    { zenith: "#3d7cc9", horizon: "#d9ecf7", landHue: 150 },
    { zenith: "#4a4e8f", horizon: "#ffb877", landHue: 270 },
    { zenith: "#7fa6c4", horizon: "#f3eee0", landHue: 205 },
    { zenith: "#d9785b", horizon: "#ffe3a3", landHue: 20 },
    { zenith: "#5aa2dc", horizon: "#eef6e9", landHue: 105 },
  ];
  const { zenith, horizon, landHue } = palettes[(seed + Math.floor(seed / 4)) % palettes.length];
  const canvas = Object.assign(document.createElement("canvas"), { width: 800, height: 600 });
  const pen = canvas.getContext("2d")!;
  const sky = pen.createLinearGradient(0, 0, 0, 320);
  sky.addColorStop(0, zenith);
  sky.addColorStop(1, horizon);
  pen.fillStyle = sky;
  pen.fillRect(0, 0, canvas.width, canvas.height);
  pen.fillStyle = "#fff8e1";
  pen.arc(150 + seed * 173 % 500, 100 + seed * 47 % 130, 28, 0, 2 * Math.PI);
  pen.fill();
  for (let ridge = 0; ridge < 4; ridge++) {
    pen.beginPath();
    pen.moveTo(0, canvas.height);
    for (let x = 0; x <= canvas.width; x += 4) {
      let y = 270 + ridge * 80;
      for (const wave of [1, 2.3, 5.1, 11.7]) {
        y += 40 / wave * Math.sin(wave * (x / 130 + seed * 5 + ridge * 2));
      }
      pen.lineTo(x, y);
    }
    pen.lineTo(canvas.width, canvas.height);
    pen.fillStyle = `hsl(${landHue} 25% ${64 - ridge * 15}%)`;
    pen.fill();
  }
  return canvas.toDataURL("image/jpeg").split(",")[1];
}
