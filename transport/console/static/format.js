// Formatting of numbers, amounts and times.

const plain = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const exact = new Intl.NumberFormat("en", { maximumFractionDigits: 3 }); // the master counts thousandths
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

export const count = (n) => whole.format(n);

/** noun writes a noun in the number that n needs: task, or tasks. */
export const noun = (n, one) => (n === 1 ? one : `${one}s`);

const sizes = ["MiB", "GiB", "TiB", "PiB"];
const inBytes = new Set(["mem", "disk"]); // the API reports them in MiB

/** amount formats an amount of a resource: 0.25, or 7.5 GiB. The value is a number, or its decimal text. */
export function amount(name, value) {
  if (!inBytes.has(name)) return exact.format(value);
  let unit = 0;
  for (; Math.abs(value) >= 1024 && unit < sizes.length - 1; unit++) value /= 1024;
  return `${plain.format(value)} ${sizes[unit]}`;
}

const names = { cpus: "CPUs", mem: "Memory", disk: "Disk", gpus: "GPUs" };
export const resourceName = (name) => names[name] ?? name;

const order = ["cpus", "mem", "gpus", "disk"];
const rank = (name) => (order.indexOf(name) + order.length + 1) % (order.length + 1);

const units = { mem: "memory", cpus: "CPUs", gpus: "GPUs" };
const unit = (name, value) => (value === 1 && (name === "cpus" || name === "gpus") ? units[name].slice(0, -1) : units[name] ?? name);

/** amounts writes resources, followed by the texts of ranges and sets: 2 CPUs, 512 MiB memory, ports [80-90]. */
export function amounts(set, texts = []) {
  const parts = Object.keys(set).sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
    .map((name) => `${amount(name, set[name])} ${unit(name, set[name])}`);
  return [...parts, ...texts].join(", ") || "nothing";
}

export const percent = (share) => (share > 0 && share < 0.01 ? "< 1 %" : `${whole.format(share * 100)} %`);

/** age writes how long ago a time was, in milliseconds since 1970. */
export function age(since, now) {
  const seconds = Math.max(0, Math.round((now - since) / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

const notableWait = 5000; // milliseconds; a busy framework gets offers more often

/** withoutOffer tells for how long a framework has had no offer. Its tasks may have waited for longer. */
export const withoutOffer = (since, now) => (since > 0 && now - since >= notableWait ? `, no offer for ${age(since, now)}` : "");

/** words writes the name of a state or a reason as people do: TASK_RUNNING is running. */
export const words = (name) => name.replace(/^TASK_/, "").toLowerCase().replaceAll("_", " ");

/** short removes the parts of an id that stand for its master and its owner. The commands accept the rest. */
export const short = (id) => id.replace(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-(u[0-9a-f]{8}-)?/, "");

/** idTag returns the id that follows a name, unless it would repeat the name. */
export const idTag = (id, name) => (id === name ? "" : ` ${short(id)}`);

/** frameworkTag tells frameworks of one name apart. The framework of a user's submitted runs needs none. */
export const frameworkTag = (id, name) => (/^runs-[0-9a-f]{12}$/.test(id) ? "" : idTag(id, name));

/** sentence begins a reason of the master with a capital letter, unless it begins with a host or an amount. */
export const sentence = (reason) => (/^\S+( has room| is large enough|:\d)/.test(reason) ? reason : reason.charAt(0).toUpperCase() + reason.slice(1));
