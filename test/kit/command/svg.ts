/** A minimal SVG renderer for charts. */

export type SvgAttributes = Readonly<Record<string, string | number>>;

/** Text and attributes are escaped here, and nowhere else. */
const escape = (text: string): string =>
  text.replace(
    /[&<>"]/g,
    (char) => ({ "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" })[char] ?? char,
  );

const formatNumber = (value: number): string => String(Math.round(value * 100) / 100);

function renderOpeningTag(name: string, attributes: SvgAttributes): string {
  const pairs = Object.entries(attributes).map(
    ([key, value]) => ` ${key}="${typeof value === "number" ? formatNumber(value) : escape(value)}"`,
  );
  return `<${name}${pairs.join("")}`;
}

/** Renders an empty element. */
export const renderSvgShape = (name: string, attributes: SvgAttributes): string =>
  `${renderOpeningTag(name, attributes)}/>`;

export const renderSvgText = (content: string, attributes: SvgAttributes): string =>
  `${renderOpeningTag("text", attributes)}>${escape(content)}</text>`;

/** Renders a rectangle with a tooltip. */
export const renderSvgBar = (title: string, attributes: SvgAttributes): string =>
  `${renderOpeningTag("rect", attributes)}><title>${escape(title)}</title></rect>`;

/** The document has a white background, so that it is legible on a page of any colour. */
export function renderSvgDocument(width: number, height: number, content: readonly string[]): string {
  const head = renderOpeningTag("svg", {
    xmlns: "http://www.w3.org/2000/svg",
    viewBox: `0 0 ${formatNumber(width)} ${formatNumber(height)}`,
    width,
    height,
    "font-family": "system-ui, sans-serif",
    "font-size": 12,
  });
  const background = renderSvgShape("rect", { width: "100%", height: "100%", fill: "#ffffff" });
  return [`${head}>`, background, ...content, "</svg>", ""].join("\n");
}
