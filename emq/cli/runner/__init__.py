"""The processes behind `emq work`: a worker process, and a supervisor for several of them."""
