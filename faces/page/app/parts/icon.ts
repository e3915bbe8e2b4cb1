const SVG = "http://www.w3.org/2000/svg";
const RING = "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18";
const PATHS = {
  files: "M3 7a2 2 0 0 1 2-2h4l2 3h8a2 2 0 0 1 2 2v7a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2z",
  file: "M14 3H7a2 2 0 0 0-2 2v14a2 2 0 0 0 2 2h10a2 2 0 0 0 2-2V8zv5h5",
  time: `${RING}M12 7v5l3 2`,
  conflicts: "M12 21v-8L5 5m7 8 7-8M5 10V5h5m4 0h5v5",
  compute: "M13 2 4 14h7l-1 8 10-13h-7z",
  mesh: "M9 3h6v5H9zM2 16h6v5H2zm14 0h6v5h-6zM10 8l-5 8m9-8 5 8M8 19h8",
  setup: "M4 7h9m4 0h3M4 17h3m4 0h9M13 4h4v6h-4zM7 14h4v6H7z",
  backup: "M12 3 4 6v6c0 5 4 8 8 9 4-1 8-4 8-9V6zm-3 9 2 2 4-4",
  node: "M4 5h16v11H4zM2 20h20",
  devices: "M7 3h10v18H7zm4 15h2",
  token: "M11 12a4 4 0 1 0-8 0 4 4 0 0 0 8 0h10v4m-4-4v3",
  theme: `${RING}v18m0-13h8m-8 4h9m-9 4h8`,
  leave: "M10 4H5v16h5m5-12 4 4-4 4m4-4H9",
  add: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6 6 18",
  up: "M12 19V5m-6 6 6-6 6 6",
  upload: "M12 15V4M7 9l5-5 5 5M5 20h14",
  download: "M12 4v11m-5-5 5 5 5-5M5 20h14",
  edit: "M4 20l1-5L16 4l4 4L9 19z",
  remove: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  prev: "M15 5l-7 7 7 7",
  next: "M9 5l7 7-7 7",
  search: "M10 4a6 6 0 1 0 0 12 6 6 0 0 0 0-12m4.5 10.5L20 20",
  expand: "M4 9V4h5m6 0h5v5m0 6v5h-5m-6 0H4v-5",
  rows: "M4 6h16M4 12h16M4 18h16",
  tiles: "M4 4h7v7H4zm9 0h7v7h-7zM4 13h7v7H4zm9 0h7v7h-7z",
  links: "M10 14a4 4 0 0 0 6 0l3-3a4 4 0 0 0-6-6l-1 1m2 4a4 4 0 0 0-6 0l-3 3a4 4 0 0 0 6 6l1-1",
  pinned: "M8 3h8M9 3v6l-3 5h12l-3-5V3m-3 11v7",
  servers: "M4 4h16v7H4zm0 9h16v7H4zM8 7.5h.01M8 16.5h.01",
  advice: "M9 17v-1.5a6.5 6.5 0 1 1 6 0V17zm1 4h4",
  ask: "M4 5h16v11h-9l-4 4v-4H4z",
  more: "M4 12h2m5 0h2m5 0h2",
  overview: "M3 12h4l3-8 4 16 3-8h4",
  alert: `${RING}M12 8v5m0 3h.01`,
  done: `${RING}M8 12l3 3 5-6`,
};

export type IconName = keyof typeof PATHS;

export function icon(name: IconName): SVGElement {
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("class", `icon icon-${name}`);
  svg.ariaHidden = "true";
  svg.appendChild(document.createElementNS(SVG, "path")).setAttribute("d", PATHS[name]);
  return svg;
}
