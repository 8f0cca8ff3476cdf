"""Background maintenance: the sweep, its repairs and the audit."""
