"""The checks of `codemojex doctor`."""
