"""Build the images with buildah, and play in them as the manual describes."""
