// @ts-nocheck
// The frame: session, menu, and the screen that the address names.
import { render, useErrorBoundary, useLayoutEffect } from "./preact.js";
import {
  Badge,
  Loaded,
  Opens,
  Overlays,
  Screen,
  Strip,
  address,
  closeDialog,
  clusterName,
  followLink,
  get,
  go,
  html,
  identity,
  keepFocus,
  link,
  notify,
  openSession,
  session,
  signOut,
  useLoad,
  usePoll,
  useRef,
  useState,
} from "./kit.js";
import { ClusterChoice } from "./parts/cluster-choice.js";
import { ClusterNotices } from "./parts/cluster-notices.js";
import { Leave, LeaveCluster } from "./parts/leave.js";
import { NoAccess } from "./parts/no-access.js";
import { ChangePassword } from "./parts/password.js";
import { ProcessOutage } from "./parts/processes.js";
import { RehearsalNotice } from "./parts/rehearsal.js";
import { Security } from "./parts/security.js";
import { SCREENS } from "./screens.js";
import { Docs } from "./screens/docs.js";
import { Forgot, SignUp, UseLink } from "./screens/link.js";
import SignIn from "./screens/sign-in.js";

function Menu({ screens, current }) {
  const [open, setOpen] = useState(false);
  // Only an operator has screens of the cell, and needs them more often than those of a cluster.
  const entries = screens
    .filter((screen) => !screen.under)
    .sort((a, b) => (b.section === "Cell") - (a.section === "Cell"));
  const entry = ({ path, title, section }, i) => html`
    ${section !== entries[i - 1]?.section && html`<small class="quiet">${section ?? "Cluster"}</small>`}
    <a href=${link(path)} aria-current=${path === current && "page"}>${title}</a>`;
  const isOfCell = screens.find(({ path }) => path === current)?.section === "Cell";
  const leave = () => signOut().catch((error) => notify(error.message));
  return html`
    <aside class=${open ? "open" : null}>
      <div class="brand">
        <img src="/console/icon.svg" alt="" />
        <div><b>Queen Cell</b><small class="quiet">${(session.role && clusterName()) ?? location.host}</small></div>
        <button aria-expanded=${open} onClick=${() => setOpen(!open)}>Menu</button>
      </div>
      <${ClusterChoice} screen=${isOfCell ? "overview" : current} />
      <nav aria-label="Screens" onClick=${() => setOpen(false)}>
        ${entries.map(entry)}
        <small class="quiet">Help</small>
        <a href="/console/docs" target="_blank">Tutorial</a>
        <a href="/docs" target="_blank">API reference</a>
      </nav>
      <footer>
        <span>${session.email ?? "Direct broker access"}</span>
        <${Badge}>${session.operator ? "operator" : (session.role ?? "no role")}<//>
        ${session.email && html`<${Opens} class="link" dialog=${ChangePassword}>Change password<//>`}
        ${session.email && html`<${Opens} class="link" dialog=${Security}>Security<//>`}
        ${session.email && session.role && !session.operator && html`<${Opens} class="link" dialog=${LeaveCluster}>Leave team<//>`}
        ${session.email && !session.operator && html`<${Opens} class="link" dialog=${Leave}>Delete account<//>`}
        ${
          (session.email || identity.Authorization) &&
          html`
          <button class="link" onClick=${leave}>Sign out</button>`
        }
      </footer>
    </aside>`;
}

function Content({ path, query, features }) {
  const module = useLoad(() => import(`./screens/${path}.js`));
  const [fault] = useErrorBoundary(console.error);
  if (fault)
    return html`<${Strip} tone="bad" title="This page could not be displayed">${fault.message}<//>`;
  return html`<${Loaded} from=${module}>${(screen) => html`<${screen.default} query=${query} features=${features} />`}<//>`;
}

function Frame({ path, query }) {
  const hadRole = Boolean(session.cluster && session.role);
  const cluster = usePoll(() => (hadRole ? get("/api/console/overview") : {}));
  // The member may be removed while the page is open.
  const inCluster = hadRole && cluster.error?.code !== "forbidden";
  const { features = {} } = cluster.data ?? {};
  const screens = SCREENS.filter(
    ({ section, shown = () => true }) =>
      (inCluster || session.atBroker || section === "Cell") && shown(session, features),
  );
  const screen = path ? screens.find((each) => each.path === path) : screens[0];
  const isRefused =
    cluster.error?.code === "cluster_suspended" &&
    screen?.section !== "Cell" &&
    !screen?.whileSuspended;
  // The plan decides which screens there are, and a menu must not move under the pointer.
  const isKnown = Boolean(cluster.data || cluster.error);
  const main = useRef();
  useLayoutEffect(() => {
    main.current.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  const missing = () => html`
    <${Screen} title="Page not found">
      <p class="card">The URL is wrong, or this page is not available to your role or on this cluster's plan.</p>
    <//>`;
  return html`
    <div class="frame">
      ${isKnown ? html`<${Menu} screens=${screens} current=${screen?.under ?? screen?.path ?? ""} />` : html`<aside />`}
      <main ref=${main} tabindex="-1">
        <${RehearsalNotice} />
        ${screen?.section !== "Cell" && html`<${ClusterNotices} from=${cluster} />`}
        ${
          screen
            ? !isRefused &&
              html`<${Content} key=${screen.path} path=${screen.path} query=${query} features=${features} />`
            : inCluster || session.atBroker
              ? html`<${Loaded} from=${cluster}>${missing}<//>`
              : html`<${NoAccess} />`
        }
      </main>
    </div>`;
}

function show(view) {
  render([html`<${Overlays} />`, view], document.getElementById("app"));
}

/** Opens the session, and names its cluster in the address so that a link can be passed on. */
async function enter() {
  const { path, query } = address();
  if (path === "link") return show(html`<${UseLink} key=${location.hash} />`);
  if (path === "sign-up") return show(html`<${SignUp} />`);
  if (path === "docs") return show(html`<${Docs} page=${query.page} />`);
  if (path === "forgot") return show(html`<${Forgot} />`);
  // No screen of the cluster before may poll or act while the session changes.
  show(html`<p class="loading" aria-busy="true">Loading…</p>`);
  try {
    await openSession(query.cluster);
  } catch (error) {
    const again = html`<button onClick=${enter}>Try again</button>`;
    // Nobody's role is known now, but only operators open the screens of the cell.
    const isOfCell = SCREENS.find((each) => each.path === path)?.section === "Cell";
    return show(
      html`<main>${isOfCell && html`<${ProcessOutage} error=${error} />`}<${Strip} tone="bad" actions=${again}>${error.message}<//></main>`,
    );
  }
  // An operator who asks for no cluster begins with all of them.
  const screen = !path && !query.cluster && session.hasAllClusters ? "operations" : path;
  if (session.signedIn) go(link(screen, { ...query, cluster: session.cluster }), { replace: true });
  else askToSignIn();
}

function askToSignIn() {
  session.signedIn = false;
  closeDialog();
  show(html`<${SignIn} onDone=${enter} />`);
}

/** Another tab has signed another account in, and nothing on this page holds for that one. */
function reloadForOtherAccount() {
  sessionStorage.notice =
    "Another tab has signed in to a different account. This page now shows that account.";
  location.reload();
}

function navigate() {
  closeDialog();
  const sameCluster = (address().query.cluster ?? null) === (session.cluster ?? null);
  if (session.signedIn && sameCluster) show(html`<${Frame} ...${address()} />`);
  else enter();
}

addEventListener("click", followLink);
addEventListener("popstate", navigate);
addEventListener("signed-out", askToSignIn);
addEventListener("account-changed", reloadForOtherAccount, { once: true });
keepFocus();
await enter();
if (sessionStorage.notice) notify(sessionStorage.notice);
delete sessionStorage.notice;
