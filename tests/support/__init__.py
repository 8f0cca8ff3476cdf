"""What tests and benchmarks share: servers, processes, proxies, waiting, and the pytest plugins."""
