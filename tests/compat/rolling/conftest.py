from tests.compat.rolling.fixtures import servers
from tests.databases import empty_postgres_url
