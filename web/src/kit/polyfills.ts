/** Adds the APIs that the app needs to start and that some supported browsers lack. */

// Safari has it since version 17.4.
AbortSignal.any ??= (signals) => {
  const controller = new AbortController();
  for (const signal of signals) {
    const abort = () => controller.abort(signal.reason);
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort, { signal: controller.signal });
  }
  return controller.signal;
};

// It exists only in secure contexts, so not on a phone that opens `make up` over the local network.
crypto.randomUUID ??= () => {
  const hex = (length: number) =>
    Array.from(crypto.getRandomValues(new Uint8Array(length)), (byte) =>
      (byte % 16).toString(16),
    ).join("");
  return `${hex(8)}-${hex(4)}-4${hex(3)}-8${hex(3)}-${hex(12)}`;
};
