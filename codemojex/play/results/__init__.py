"""Results and their aggregates: standings, points, seasons and rating trends."""
