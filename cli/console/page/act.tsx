/** Shows the progress of an action and the buttons to cancel, accept or revert it. */
import type { JSX } from "preact";
import { age } from "../../plugin/frame/times";
import type { ActTold } from "../model/wish";
import { CONCLUSIONS } from "./conclude";
import { Dot, Main, Trouble, Waiting } from "./parts";
import { linkTo, type Route } from "./routes";
import { query, useLook } from "./server";

export function Act({ route }: { readonly route: Route }): JSX.Element {
  const { namespace, more } = route;
  const [kind = "", name = ""] = more;
  const { data, error } = useLook<ActTold>(`act?${query({ kind, namespace, name })}`, 1_000);
  const cluster = data?.cluster ?? route.name;
  return (
    <Main class="act">
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/">Clusters</a>
        <a href={linkTo("cluster", namespace, cluster)}>{cluster}</a>
      </nav>
      <h1>{name}</h1>
      <Trouble error={error} />
      {!data && !error && <Waiting />}
      {data && <Progress data={data} namespace={namespace} />}
    </Main>
  );
}

function Progress({ data, namespace }: { readonly data: ActTold; readonly namespace: string }): JSX.Element {
  const { step, detail, end, since, nowMs, yaml, can, kind, name, cluster } = data;
  const tone = end ? (end.isGood ? "good" : "bad") : "busy";
  return (
    <>
      <div class="progress" role="status">
        <p class="phase">
          <Dot tone={tone} />
          <strong>{end ? (end.isGood ? "Done" : "Failed") : "In progress"}</strong>
          <span class="dim">started {age(since, nowMs) ?? "?"} ago</span>
        </p>
        <p>{end?.result ?? step}</p>
        {can.includes("accept") && <p>Check the restored data, then accept or revert the restore.</p>}
        <p class="detail">{detail}</p>
      </div>
      <div class="tasks">
        {can.map((task) => (
          <a key={task} class="button" href={linkTo("cluster", namespace, cluster, "act", kind, name, task)}>
            {CONCLUSIONS[task].title}
          </a>
        ))}
        <a class="button" href={linkTo("cluster", namespace, cluster)}>
          Go to {cluster}
        </a>
      </div>
      <details>
        <summary>{kind} as YAML</summary>
        <pre tabIndex={0}>{yaml}</pre>
      </details>
    </>
  );
}
