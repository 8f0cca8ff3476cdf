/** A GET request that boot.js has started, until net/api.js takes it over. */
declare var earlyRequest:
  | {
      path: string;
      controller: AbortController;
      arrival: Promise<{ response: Response; receivedAt: number }>;
    }
  | undefined;

/** Whether the app was opened from a group's link, and the `/start` payload that stands in for this launch. */
declare var launchTarget: { isGroup: boolean; payload: string };
