"""Support for the libraries that an application has loaded. Importing these modules loads none of them."""
