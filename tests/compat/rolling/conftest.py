from tests.compat.rolling.fixtures import servers
from tests.support.databases import empty_database_url, empty_postgres_url
