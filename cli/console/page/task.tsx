/** Shows a form next to a preview of its effect: the YAML and the change plan from a dry run. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { Done, Trial, Wish } from "../model/wish";
import type { Fields, Filled } from "./fields";
import { Main, Notice, Trouble } from "./parts";
import { linkTo } from "./routes";
import { ask, type Refusal } from "./server";

/** The delay between the last keystroke and the dry run. */
const PAUSE_MS = 350;

export const wishFor =
  ({ metadata: { namespace, name } }: MySQLCluster, task: string) =>
  (fields: Fields): Wish => ({ task, namespace, name, fields });

interface Tried {
  readonly dryRun?: Trial;
  readonly error?: Refusal;
  /** The serialised request that this result belongs to. */
  readonly text: string;
}

function useTrial(wish: Wish): Tried & { readonly isFresh: boolean } {
  const text = JSON.stringify(wish);
  const [tried, setTried] = useState<Tried>({ text: "" });
  useEffect(() => {
    let isOver = false;
    const timer = setTimeout(() => {
      ask<Trial>("try", JSON.parse(text) as Wish).then(
        (dryRun) => !isOver && setTried({ dryRun, text }),
        (error: Refusal) => !isOver && setTried({ error, text }),
      );
    }, PAUSE_MS);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [text]);
  return { ...tried, isFresh: tried.text === text };
}

export interface TaskOf {
  readonly title: string;
  /** The label of the submit button. */
  readonly verb: string;
  readonly about: string;
  readonly back: string;
  readonly first?: Fields;
  readonly wish: (fields: Fields) => Wish;
  /** Returns the link to open after submission. Defaults to the action's progress page. */
  readonly next?: (done: Done) => string;
  readonly children: (filled: Filled) => ComponentChildren;
}

export function TaskPage({
  title,
  verb,
  about,
  back,
  first = {},
  wish,
  next,
  children,
}: TaskOf): JSX.Element {
  const [fields, setFields] = useState<Fields>(first);
  const [failure, setFailure] = useState<Refusal>();
  const [isBusy, setBusy] = useState(false);
  const set = (name: string, value: string): void => {
    setFailure(undefined);
    setFields((before) => ({ ...before, [name]: value }));
  };
  const wished = wish(fields);
  const { dryRun, error, isFresh } = useTrial(wished);
  const mayDo = isFresh && dryRun !== undefined && isFit(dryRun) && !isBusy;
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (!mayDo) return;
    setBusy(true);
    try {
      const done = await ask<Done>("do", wished);
      const { kind, namespace, name } = done;
      location.hash = next?.(done) ?? linkTo("cluster", namespace, wished.name, "act", kind, name);
    } catch (error) {
      setFailure(error as Refusal);
      setBusy(false);
    }
  };
  return (
    <Main class="task">
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/">Clusters</a>
        {back !== "#/" && <a href={back}>{wished.name}</a>}
      </nav>
      <h1>{title}</h1>
      <p class="about">{about}</p>
      <form class="halves" onSubmit={(event) => void submit(event)}>
        <div class="asked">{children({ fields, set })}</div>
        <Preview dryRun={dryRun} error={error} isFresh={isFresh} />
        <div class="end">
          <div class="tasks">
            <button type="submit" class="strong" disabled={!mayDo}>
              {isBusy ? "Submitting…" : verb}
            </button>
            <a class="button" href={back}>
              Back
            </a>
          </div>
          <Trouble error={failure} />
        </div>
      </form>
    </Main>
  );
}

const isFit = ({ lacks, refused }: Trial): boolean => lacks === undefined && refused === undefined;

function Preview({
  dryRun,
  error,
  isFresh,
}: Omit<Tried, "text"> & { readonly isFresh: boolean }): JSX.Element {
  return (
    <aside class={`preview ${isFresh ? "" : "stale"}`} aria-busy={!isFresh}>
      <h2>Change plan</h2>
      <div aria-live="polite">
        {error && <Notice>{error.message}</Notice>}
        {dryRun?.refused !== undefined && <Notice tone="bad">{dryRun.refused}</Notice>}
        {dryRun?.lacks !== undefined && <Notice>{dryRun.lacks}</Notice>}
        {dryRun && isFit(dryRun) && <Says lines={dryRun.says} />}
        {!dryRun && !error && <p class="quiet">Validating…</p>}
      </div>
      {dryRun && dryRun.yaml !== "" && (
        <>
          <header class="section-head">
            <h2>YAML</h2>
            <button
              type="button"
              class="small"
              onClick={() => void navigator.clipboard.writeText(dryRun.yaml)}
            >
              Copy
            </button>
          </header>
          {/* A scrollable element must be focusable with the keyboard. */}
          <pre tabIndex={0} aria-label="YAML">
            {dryRun.yaml}
          </pre>
        </>
      )}
    </aside>
  );
}

/** Lists the "plan: …" and "advice: …" warnings. A line that starts with "…" continues the previous one. */
export function Says({ lines }: { readonly lines: readonly string[] }): JSX.Element {
  const all = lines.reduce<readonly string[]>(
    (before, line) =>
      line.startsWith("… ")
        ? [...before.slice(0, -1), `${before.at(-1) ?? ""}${line.slice(1)}`]
        : [...before, line],
    [],
  );
  if (all.length === 0) return <p class="quiet">Validation passed with no warnings.</p>;
  return (
    <ul class="says">
      {all.map((line) => {
        const [, sort = "", text = line] = /^(plan|advice): (.*)$/s.exec(line) ?? [];
        return (
          <li key={line} class={sort}>
            {sort === "advice" && <strong>Warning: </strong>}
            {text}
          </li>
        );
      })}
    </ul>
  );
}
