"""What the worst request that each listener accepts can cost."""
