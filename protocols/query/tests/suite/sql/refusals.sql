CREATE TABLE t (a INTEGER, b TEXT)
--> created table t

-- Statements.
BEGIN TRANSACTION
--> error at «BEGIN»: `BEGIN` is not supported. There are no transactions. Each statement is atomic by itself.
COMMIT
--> error at «COMMIT»: `COMMIT` is not supported. There are no transactions. Each statement is atomic by itself.
EXPLAIN SELECT 1
--> error at «EXPLAIN»: `EXPLAIN` is not supported. Use `seedbed query --explain` to see the plan and the cost of each step.
PRAGMA table_info(t)
--> error at «PRAGMA»: `PRAGMA` is not supported. The book's SQL reference lists what is supported.
TRUNCATE t
--> error at «TRUNCATE»: `TRUNCATE` is not supported. Use DELETE FROM without a WHERE clause.
REPLACE INTO t VALUES (1, 'a')
--> error at «REPLACE»: `REPLACE` is not supported. The book's SQL reference lists what is supported.
CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; END
--> error at «CREATE TRIGGER»: `CREATE TRIGGER` is not supported. The book's SQL reference lists what is supported.
CREATE TEMP TABLE u (a)
--> error at «CREATE TEMP»: `CREATE TEMP` is not supported. The book's SQL reference lists what is supported.
CREATE OR REPLACE VIEW v AS SELECT 1
--> error at «CREATE OR REPLACE»: `CREATE OR REPLACE` is not supported. Use DROP … IF EXISTS first.
DROP SCHEMA s
--> error at «DROP SCHEMA»: `DROP SCHEMA` is not supported. The book's SQL reference lists what is supported.
DROP TABLE t CASCADE
--> error at «CASCADE»: `CASCADE` is not supported. Change or remove whatever refers to it first.
ALTER TABLE t RENAME TO u
--> error at «RENAME»: `RENAME` is not supported. The book's SQL reference lists what is supported.
ALTER TABLE t DROP COLUMN a
--> error at «DROP COLUMN»: `DROP COLUMN` is not supported. The book's SQL reference lists what is supported.
ALTER TABLE t ADD PRIMARY KEY (a)
--> error at «ADD PRIMARY KEY»: `ADD PRIMARY KEY` is not supported. The book's SQL reference lists what is supported.
CREATE TABLE u (a INT CHECK (a > 0))
--> error at «CHECK»: `CHECK` is not supported. The book's SQL reference lists what is supported.
CREATE TABLE u (a INTEGER PRIMARY KEY AUTOINCREMENT)
--> error at «AUTOINCREMENT»: `AUTOINCREMENT` is not supported. An INTEGER PRIMARY KEY that is omitted or NULL gets the next unused number.
CREATE TABLE u (a TEXT COLLATE NOCASE)
--> error at «COLLATE»: `COLLATE` is not supported. Text is compared by its bytes. Use lower(…) to ignore case.
CREATE TABLE u (a INT REFERENCES t ON DELETE CASCADE)
--> error at «ON DELETE»: `ON DELETE` is not supported. Change or remove whatever refers to it first.
CREATE TABLE u (a TEXT DEFAULT CURRENT_TIMESTAMP)
--> error at «CURRENT_TIMESTAMP»: `CURRENT_TIMESTAMP` is not supported. Queries have no clock, so that every run gives the same result. Write the date as text.
CREATE TABLE u (a INT PRIMARY KEY) WITHOUT ROWID
--> error at «WITHOUT ROWID»: `WITHOUT ROWID` is not supported. Use WITH (layout = 'clustered').
CREATE TABLE u (a BLOB)
--> error at «BLOB»: there is no type `BLOB`; expected INTEGER, REAL, TEXT, BOOLEAN, JSON, DATE or TIMESTAMP
CREATE TABLE u (a TIMESTAMP WITH TIME ZONE)
--> error at «TIMESTAMP»: there is no type `TIMESTAMP WITH TIME ZONE`; expected INTEGER, REAL, TEXT, BOOLEAN, JSON, DATE or TIMESTAMP
CREATE INDEX i ON t (a) WHERE a > 0
--> error at «WHERE»: unexpected `WHERE`; expected the end of the statement
INSERT OR IGNORE INTO t VALUES (1, 'a')
--> error at «OR IGNORE»: `OR IGNORE` is not supported. The book's SQL reference lists what is supported.
INSERT INTO t VALUES (1, 'a') ON CONFLICT DO NOTHING
--> error at «ON CONFLICT»: `ON CONFLICT` is not supported. The book's SQL reference lists what is supported.
INSERT INTO t VALUES (1, 'a') RETURNING a
--> error at «RETURNING»: `RETURNING` is not supported. The book's SQL reference lists what is supported.
INSERT INTO t VALUES (1, 'a') FETCH FIRST 1 ROW ONLY
--> error at «FETCH»: `FETCH` is not supported. Use LIMIT.
INSERT INTO t DEFAULT VALUES
--> error at «DEFAULT VALUES»: `DEFAULT VALUES` is not supported. The book's SQL reference lists what is supported.
WITH w AS (SELECT 1) DELETE FROM t
--> error at «DELETE»: a statement other than a query after WITH is not supported. Put WITH at the start of the query, as in INSERT INTO t WITH … SELECT.
UPDATE t SET a = 1 FROM t u
--> error at «FROM»: unexpected `FROM`; expected the end of the statement
DELETE FROM t LIMIT 1
--> error at «LIMIT»: unexpected `LIMIT`; expected the end of the statement

-- Clauses.
SELECT * FROM t RIGHT JOIN t u ON 1
--> error at «RIGHT JOIN»: `RIGHT JOIN` is not supported. Swap the tables and use LEFT JOIN.
SELECT * FROM t FULL OUTER JOIN t u ON 1
--> error at «FULL OUTER JOIN»: `FULL OUTER JOIN` is not supported. Combine two left joins with UNION ALL.
SELECT * FROM t NATURAL JOIN t u
--> error at «NATURAL»: `NATURAL` is not supported. Name the common columns with USING (…).
SELECT * FROM t, LATERAL (SELECT 1) u
--> error at «LATERAL»: `LATERAL` is not supported. The book's SQL reference lists what is supported.
SELECT * FROM (t JOIN t u ON 1) j
--> error at «j»: an alias of a join is not supported. The book's SQL reference lists what is supported.
SELECT * FROM main.t
--> error at «main.t»: a name with a schema is not supported. The book's SQL reference lists what is supported.
SELECT * FROM json_each('[]')
--> error at «json_each»: the table function `json_each` is not supported. The book's SQL reference lists what is supported.
SELECT * FROM t TABLESAMPLE (5)
--> error at «TABLESAMPLE»: `TABLESAMPLE` is not supported. The book's SQL reference lists what is supported.
SELECT * FROM t INDEXED BY i
--> error at «INDEXED BY»: `INDEXED BY` is not supported. The book's SQL reference lists what is supported.
SELECT DISTINCT ON (a) a FROM t
--> error at «DISTINCT ON»: `DISTINCT ON` is not supported. The book's SQL reference lists what is supported.
SELECT TOP 5 a FROM t
--> error at «TOP»: `TOP` is not supported. Use LIMIT.
SELECT a INTO u FROM t
--> error at «INTO»: `INTO` is not supported. The book's SQL reference lists what is supported.
SELECT a FROM t FOR UPDATE
--> error at «FOR»: `FOR` is not supported. The book's SQL reference lists what is supported.
SELECT a FROM t GROUP BY ALL
--> error at «GROUP BY ALL»: `GROUP BY ALL` is not supported. The book's SQL reference lists what is supported.
SELECT a FROM t GROUP BY a WITH ROLLUP
--> error at «WITH ROLLUP»: `WITH ROLLUP` is not supported. Use GROUP BY ROLLUP (…).
SELECT a FROM t WINDOW w AS ()
--> error at «WINDOW»: `WINDOW` is not supported. There are no window functions. Use GROUP BY or a correlated subquery.
SELECT 1 INTERSECT ALL SELECT 1
--> error at «INTERSECT ALL»: `INTERSECT ALL` is not supported. The book's SQL reference lists what is supported.
SELECT 1 MINUS SELECT 1
--> error at «MINUS»: `MINUS` is not supported. The book's SQL reference lists what is supported.

-- Expressions.
SELECT row_number() OVER (ORDER BY a) FROM t
--> error at «OVER»: `OVER` is not supported. There are no window functions. Use GROUP BY or a correlated subquery.
SELECT 1 + sum(a) OVER w FROM t
--> error at «OVER»: `OVER` is not supported. There are no window functions. Use GROUP BY or a correlated subquery.
SELECT count(*) FILTER (WHERE a > 0) FROM t
--> error at «FILTER»: `FILTER` is not supported. Put a CASE expression inside the aggregate.
SELECT min(a ORDER BY b) FROM t
--> error at «min»: ORDER BY inside a call is not supported. The book's SQL reference lists what is supported.
SELECT a FROM t ORDER BY b COLLATE NOCASE
--> error at «COLLATE»: `COLLATE` is not supported. Text is compared by its bytes. Use lower(…) to ignore case.
SELECT b ILIKE 'a' FROM t
--> error at «ILIKE»: `ILIKE` is not supported. Text is compared by its bytes. Use lower(…) to ignore case.
SELECT b GLOB 'a' FROM t
--> error at «GLOB»: `GLOB` is not supported. Use LIKE or matches(text, query).
SELECT b REGEXP 'a' FROM t
--> error at «REGEXP»: `REGEXP` is not supported. Use LIKE or matches(text, query).
SELECT a ISNULL FROM t
--> error at «ISNULL»: `ISNULL` is not supported. Use IS NULL.
SELECT a & 1 FROM t
--> error at «&»: `&` is not supported. The book's SQL reference lists what is supported.
SELECT ~a FROM t
--> error at «~»: `~` is not supported. The book's SQL reference lists what is supported.
SELECT a > ALL (SELECT 1) FROM t
--> error at «ALL»: `ALL` is not supported. The book's SQL reference lists what is supported.
SELECT a = ANY (SELECT 1) FROM t
--> error at «ANY»: `ANY` is not supported. The book's SQL reference lists what is supported.
SELECT (a, b) = (1, 2) FROM t
--> error at «a»: a row of values is not supported. The book's SQL reference lists what is supported.
SELECT EXTRACT(YEAR FROM b) FROM t
--> error at «EXTRACT»: `EXTRACT` is not supported. Use strftime, as in strftime('%Y', day).
SELECT floor(a) FROM t
--> error at «floor»: `FLOOR` is not supported. The book's SQL reference lists what is supported.
SELECT trim(LEADING 'x' FROM b) FROM t
--> error at «LEADING»: `LEADING` is not supported. The book's SQL reference lists what is supported.
SELECT b + INTERVAL '1' DAY FROM t
--> error at «INTERVAL»: `INTERVAL` is not supported. The book's SQL reference lists what is supported.
SELECT b AT TIME ZONE 'UTC' FROM t
--> error at «AT TIME ZONE»: `AT TIME ZONE` is not supported. The book's SQL reference lists what is supported.
SELECT strftime('%Y', 'now')
--> error at «'now'»: the time 'now' is not supported. Queries have no clock. Write the date as text.
SELECT CAST(a AS BLOB) FROM t
--> error at «BLOB»: there is no type `BLOB`; expected INTEGER, REAL, TEXT, BOOLEAN, JSON, DATE or TIMESTAMP
SELECT TIME '12:00'
--> error at «TIME»: there is no type `TIME`; expected INTEGER, REAL, TEXT, BOOLEAN, JSON, DATE or TIMESTAMP
SELECT [1, 2]
--> error at «[»: `[` is not supported. The book's SQL reference lists what is supported.
SELECT b[1] FROM t
--> error at «[»: `[` is not supported. The book's SQL reference lists what is supported.
SELECT x'00'
--> error at «x'00'»: a hexadecimal literal is not supported. The book's SQL reference lists what is supported.
SELECT a FROM t WHERE a = ?
--> error at «?»: the parameter `?` is not supported. The book's SQL reference lists what is supported.
