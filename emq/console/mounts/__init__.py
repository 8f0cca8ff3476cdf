"""The console inside a web application, behind that application's own login."""
