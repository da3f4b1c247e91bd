import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { formatTimestampWithAge, formatUtcTimestamp } from "../../plugin/framework/times";
import { splitAtTimestamps } from "../model/timestamps";
import type { ConsoleRequestError } from "./client";

export type StatusTone = "good" | "bad" | "busy" | "plain";

/** Takes the focus on navigation, so that keyboard and screen reader users start at the top of the page. */
export function MainContent({
  children,
  class: className,
}: {
  readonly children: ComponentChildren;
  readonly class?: string;
}) {
  const element = useRef<HTMLElement>(null);
  useEffect(() => element.current?.focus({ preventScroll: true }), []);
  return (
    <main ref={element} tabIndex={-1} class={className}>
      {children}
    </main>
  );
}

export const StatusDot = ({ tone }: { readonly tone: StatusTone }): JSX.Element => (
  <span class={`dot ${tone}`} aria-hidden="true" />
);

export function PageSection({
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

export const NoticeBanner = ({
  children,
  tone = "plain",
}: {
  readonly children: ComponentChildren;
  readonly tone?: StatusTone;
}) => (
  <p class={`notice ${tone}`} role={tone === "bad" ? "alert" : undefined}>
    {children}
  </p>
);

export const ErrorBanner = ({
  error,
}: {
  readonly error: ConsoleRequestError | undefined;
}): JSX.Element | null => (error ? <NoticeBanner tone="bad">{error.message}</NoticeBanner> : null);

export const LoadingIndicator = (): JSX.Element => (
  <p class="waiting" role="status">
    Loading…
  </p>
);

/** Shows a readable time, with the exact timestamp in the `datetime` attribute. */
export const TimestampLabel = ({
  at,
  nowMs,
}: {
  readonly at: string | undefined;
  readonly nowMs: number;
}) => <time dateTime={at}>{formatTimestampWithAge(at, nowMs) ?? "unknown"}</time>;

/** Shows a time in UTC, as `kubectl porpoise` does, and keeps it on one line. */
export const Timestamp = ({ atMs }: { readonly atMs: number }): JSX.Element => (
  <time class="timestamp" dateTime={new Date(atMs).toISOString()}>
    {formatUtcTimestamp(atMs)}
  </time>
);

/** Shows a message from the operator, with its timestamps in the console's format. */
export const MessageText = ({ text = "" }: { readonly text: string | undefined }): JSX.Element => (
  <>
    {splitAtTimestamps(text).map((part, index) =>
      "atMs" in part ? <Timestamp key={index} atMs={part.atMs} /> : part.text,
    )}
  </>
);
