"""The daily check of the stored data. `doctor` and the alerts report its result without reading that data."""
