// What the page uses of /console/preact.js, which the server takes from htm's jar.
export function html(texts: TemplateStringsArray, ...values: unknown[]): unknown;
export function render(view: unknown, parent: Element | null): void;
export function useState<T>(first: T | (() => T)): [T, (next: T | ((last: T) => T)) => void];
export function useRef<T>(first?: T): { current: T };
export function useMemo<T>(make: () => T, inputs: unknown[]): T;
export function useEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export function useLayoutEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export function useErrorBoundary(report?: (error: Error) => void): [Error | undefined, () => void];
