"""Compares `codemojex up` with a minimal aiogram bot that stores nothing, under the same simulated players."""
