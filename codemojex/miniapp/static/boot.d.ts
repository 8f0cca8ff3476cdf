/** A GET request that boot.js has started, until net/api.js takes it over. */
declare var earlyRequest:
  | {
      path: string;
      controller: AbortController;
      arrival: Promise<{ response: Response; receivedAt: number }>;
    }
  | undefined;
