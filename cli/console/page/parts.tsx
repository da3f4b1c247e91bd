/** Small components shared by several pages. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { moment } from "../../plugin/frame/times";
import type { Refusal } from "./server";

export type Tone = "good" | "bad" | "busy" | "plain";

/** Takes the focus on navigation, so that keyboard and screen reader users start at the top of the page. */
export function Main({
  children,
  class: sort,
}: {
  readonly children: ComponentChildren;
  readonly class?: string;
}) {
  const place = useRef<HTMLElement>(null);
  useEffect(() => place.current?.focus({ preventScroll: true }), []);
  return (
    <main ref={place} tabIndex={-1} class={sort}>
      {children}
    </main>
  );
}

export const Dot = ({ tone }: { readonly tone: Tone }): JSX.Element => (
  <span class={`dot ${tone}`} aria-hidden="true" />
);

export function Section({
  title,
  aside,
  children,
}: {
  readonly title: string;
  readonly aside?: ComponentChildren;
  readonly children: ComponentChildren;
}): JSX.Element {
  const id = title.toLowerCase().replace(/\W+/g, "-");
  return (
    <section aria-labelledby={id}>
      <header class="section-head">
        <h2 id={id}>{title}</h2>
        {aside !== undefined && <p class="aside">{aside}</p>}
      </header>
      {children}
    </section>
  );
}

export const Notice = ({
  children,
  tone = "plain",
}: {
  readonly children: ComponentChildren;
  readonly tone?: Tone;
}) => (
  <p class={`notice ${tone}`} role={tone === "bad" ? "alert" : undefined}>
    {children}
  </p>
);

export const Trouble = ({ error }: { readonly error: Refusal | undefined }): JSX.Element | null =>
  error ? <Notice tone="bad">{error.message}</Notice> : null;

export const Waiting = (): JSX.Element => (
  <p class="waiting" role="status">
    Loading…
  </p>
);

/** Shows a readable time, with the exact timestamp in the `datetime` attribute. */
export const Time = ({ at, nowMs }: { readonly at: string | undefined; readonly nowMs: number }) => (
  <time dateTime={at}>{moment(at, nowMs) ?? "unknown"}</time>
);

export const localTime = (ms: number, options: Intl.DateTimeFormatOptions = {}): string =>
  new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short", ...options }).format(ms);
