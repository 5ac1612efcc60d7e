/** Instantiates the modules that `npm run wasm` has compiled. None of them has imports. */

/** The types of Node.js do not declare this global. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

export interface WasmExports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
}

export function instantiate<Exports extends WasmExports>(base64: string): Exports {
  const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
  return new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports as Exports;
}
