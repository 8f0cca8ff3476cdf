"""`codemojex doctor --live`, which tests the real Bot API in the operator's chat."""
