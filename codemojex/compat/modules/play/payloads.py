"""Backward-compatible alias that keeps ``codemojex.play.payloads`` importable."""

from codemojex.play.admission.guesses import GuessJob, guess_job

__all__ = ["GuessJob", "guess_job"]
