// What the client module may use beyond ES2020. Add only what Chrome 87, Edge 88, Firefox 78 and Safari 14 all have.
interface AbortSignal {
  readonly aborted: boolean;
  addEventListener(name: 'abort', listener: () => void): void;
  removeEventListener(name: 'abort', listener: () => void): void;
}
declare class AbortController {
  readonly signal: AbortSignal;
  abort(): void;
}
declare class TextDecoder {
  decode(bytes: Uint8Array): string;
}
declare function atob(text: string): string;
declare function queueMicrotask(call: () => void): void;
declare function setTimeout(call: () => void, ms: number): number;
declare function clearTimeout(timer: number): void;
