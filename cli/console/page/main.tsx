/** Entry point of the console's web page. */
import { render, type JSX } from "preact";
import type { Surroundings } from "../model/wire";
import { Act } from "./act";
import { Cluster } from "./cluster";
import { Clusters } from "./clusters";
import { Conclude, isConclusion } from "./conclude";
import { Create } from "./create";
import { Form, isForm } from "./forms";
import { useRoute, type Route } from "./routes";
import { useLook } from "./server";

function App(): JSX.Element {
  const route = useRoute();
  document.title = [route.task, route.name, "Porpoise"].filter(Boolean).join(" – ");
  return (
    <>
      <header class="top">
        <div>
          <a class="brand" href="#/">
            Porpoise
          </a>
          <Context />
        </div>
      </header>
      <Page
        key={[route.page, route.namespace, route.name, route.task, ...route.more].join("/")}
        route={route}
      />
    </>
  );
}

/** Shows the kubeconfig context, because nothing else distinguishes production from a test environment. */
function Context(): JSX.Element {
  const { data } = useLook<Surroundings>("surroundings", 600_000);
  return <p class="dim">{data?.context}</p>;
}

function Page({ route }: { readonly route: Route }): JSX.Element {
  if (route.page === "new") return <Create />;
  if (route.page !== "cluster") return <Clusters />;
  const how = route.more[2];
  if (route.task === "act")
    return isConclusion(how) ? <Conclude {...{ route, how }} /> : <Act route={route} />;
  return isForm(route.task) ? <Form route={route} /> : <Cluster route={route} />;
}

const place = document.getElementById("app");
if (place) {
  place.textContent = "";
  render(<App />, place);
}
