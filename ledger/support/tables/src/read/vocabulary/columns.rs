//! The columns of lists, each with its role and its headings. If a table has several of them, the earliest wins.

#![allow(missing_docs, reason = "each column names its role")]

use crate::read::Column;

pub const STATION: Column<'static> = Column::optional(
    "station",
    &[
        "УИК",
        "№ УИК",
        "УИК №",
        "Номер УИК",
        "№ участка",
        "Номер участка",
        "Участок",
        "ШУК",
        "ШУК №",
        "№ ШУК",
        "Участоктун номери",
        "Station",
        "Polling station",
        "Precinct",
        "Избирательный участок",
        "№ избирательного участка",
        "Номер избирательного участка",
        "Шайлоо участкасы",
        "Station number",
    ],
);
/// More headings of the station, for a roll that has only two columns. Elsewhere they would match an address.
pub const VOTER_STATION: Column<'static> = Column::optional("station", &["station", "*УИК", "*ШУК", "*участка"]);
pub const STATION_NAME: Column<'static> = Column::optional(
    "station-name",
    &[
        "Адрес",
        "Адрес участка",
        "Название",
        "Наименование",
        "Название участка",
        "Место нахождения*",
        "Местонахождение*",
        "Дареги",
        "Дарек",
        "Аталышы",
        "Участоктун аталышы",
        "Address",
        "Title",
        "Title of the station",
        "Station name",
    ],
);
pub const STATION_KIND: Column<'static> =
    Column::optional("kind", &["Вид", "Тип", "Вид участка", "Тип участка", "Түрү", "Kind", "Type"]);
pub const OPENS: Column<'static> = Column::optional(
    "opens",
    &[
        "Открывается",
        "Открытие",
        "Время открытия",
        "Ачылышы",
        "Ачылат",
        "Opens",
        "Время начала голосования",
        "Начало голосования",
        "Opening time",
    ],
);
pub const CLOSES: Column<'static> = Column::optional(
    "closes",
    &[
        "Закрывается",
        "Закрытие",
        "Время закрытия",
        "Жабылышы",
        "Жабылат",
        "Closes",
        "Время окончания голосования",
        "Окончание голосования",
        "Closing time",
    ],
);
pub const TIME_ZONE: Column<'static> =
    Column::optional("time-zone", &["Часовой пояс", "UTC", "Убакыт алкагы", "Time zone", "utc_offset"]);
pub const UNITS: Column<'static> = Column::optional(
    "units",
    &["Помещений", "Единиц", "Бирдиктер", "Units", "Количество помещений", "Число помещений"],
);
pub const MOBILE_BOXES: Column<'static> = Column::optional(
    "mobile-boxes",
    &[
        "Переносных ящиков",
        "Переносные ящики",
        "Көчмө урналар",
        "Mobile boxes",
        "mobile_units",
        "Количество переносных ящиков",
        "Число переносных ящиков",
        "Кол-во переносных ящиков",
        "Көчмө урналардын саны",
    ],
);
pub const REGION: Column<'static> = Column::optional("region", &["Область", "Регион", "Облус", "Облусу", "Region"]);
pub const DISTRICT: Column<'static> = Column::optional(
    "district",
    &["ТИК", "Наименование ТИК", "Территориальная*комиссия", "АШК", "Аймактык*комиссия*", "Territorial commission"],
);
pub const SCANNER: Column<'static> = Column::optional("scanner", &["АСУ", "Наличие АСУ", "Сканер", "АЭУ", "Scanner"]);
pub const CONSTITUENCY: Column<'static> = Column::optional(
    "constituency",
    &[
        "№ округа",
        "Номер округа",
        "Округ №",
        "Округ",
        "Избирательный округ*",
        "Шайлоо округу*",
        "Округдун номери",
        "Constituency",
        "District",
    ],
);
pub const CONSTITUENCY_NAME: Column<'static> = Column::optional(
    "constituency-name",
    &["Название округа", "Наименование округа", "Округдун аталышы", "Title of the constituency", "Constituency name"],
);
pub const SEATS: Column<'static> = Column::optional(
    "seats",
    &[
        "Мандаты",
        "Мандатов",
        "Число мандатов",
        "Количество мандатов",
        "Мандаттар",
        "Мандаттардын саны",
        "Seats",
        "Кол-во мандатов",
        "Number of seats",
    ],
);
pub const RESERVED_SEATS: Column<'static> =
    Column::optional("reserved", &["Reserved*", "Резерв*", "*для женщин", "Аялдар үчүн*"]);
/// A bare number sign may only number the rows, so it comes last.
pub const BALLOT_NUMBER: Column<'static> = Column::optional(
    "number",
    &[
        "№ в бюллетене",
        "Номер в бюллетене",
        "Место в бюллетене",
        "Порядковый номер в*бюллетене",
        "Номер в избирательном бюллетене",
        "Бюллетендеги орду",
        "Бюллетендеги номери",
        "Ballot position",
        "Position",
        "Place on the ballot",
        "Ballot number",
        "List number",
        "№",
    ],
);
pub const CANDIDATE_NAME: Column<'static> = Column::optional(
    "name",
    &[
        "ФИО",
        "Ф.И.О.",
        "Ф. И. О.",
        "Фамилия, имя, отчество",
        "Фамилия имя отчество",
        "Кандидат",
        "ФИО кандидата",
        "ФИО*русск*",
        "Аты-жөнү орусча",
        "name_ru",
        "Name in Russian",
        "Name",
        "Candidate",
    ],
);
pub const CANDIDATE_NAME_KY: Column<'static> = Column::optional(
    "name-ky",
    &["Аты-жөнү", "Аты-жөнү кыргызча", "Талапкер", "Талапкердин аты-жөнү", "ФИО*кыргыз*", "name_ky", "Name in Kyrgyz"],
);
/// More headings of the ballot number, for a ballot that may have lists or answers instead of people.
pub const OPTION_NUMBER: Column<'static> = Column::optional("number", &["Number", "Номер"]);
pub const OPTION_NAME: Column<'static> = Column::optional(
    "name",
    &["Party name", "Party", "List", "Option", "Название", "Наименование", "Партия", "Аталышы"],
);
/// The heading under which another table has a candidate's votes.
pub const VOTES_HEADING: Column<'static> =
    Column::optional("column", &["Column", "Heading", "Столбец", "Колонка", "Мамыча", "Тилке"]);
pub const REGISTRATION: Column<'static> = Column::optional(
    "registration",
    &[
        "Очередность регистрации",
        "Очерёдность регистрации",
        "Порядок регистрации",
        "Каттоо кезеги",
        "Каттоо тартиби",
        "Order of registration",
        "Registration order",
    ],
);
pub const SEX: Column<'static> = Column::optional("sex", &["Пол", "Жынысы", "Sex", "Gender"]);
pub const STATUS: Column<'static> = Column::optional(
    "status",
    &[
        "Статус",
        "Состояние",
        "Статусу",
        "Абалы",
        "Status",
        "Статус кандидата",
        "Статус регистрации",
        "Талапкердин статусу",
        "Candidate status",
    ],
);
pub const FULL_NAME: Column<'static> = Column::optional(
    "name",
    &[
        "ФИО",
        "Name",
        "Full name",
        "ФИО наблюдателя",
        "ФИО волонтёра",
        "ФИО члена*",
        "ФИО*",
        "Фамилия, имя, отчество",
        "Фамилия*имя*",
        "Аты-жөнү",
        "*аты-жөнү*",
        "Фамилиясы*аты*",
        "ФАА",
        "Наблюдатель",
        "Волонтёр",
        "Байкоочу",
        "Ыктыярчы",
        "Volunteer",
        "Observer",
    ],
);
pub const SURNAME: Column<'static> = Column::optional("surname", &["Фамилия", "Фамилиясы", "Surname", "Last name"]);
pub const GIVEN_NAME: Column<'static> = Column::optional(
    "given-name",
    &["Имя", "Имя, отчество", "Имя и отчество", "Аты", "Аты, атасынын аты", "First name", "Given name*"],
);
pub const PATRONYMIC: Column<'static> =
    Column::optional("patronymic", &["Отчество", "Атасынын аты", "Patronymic", "Middle name"]);
pub const PIN: Column<'static> = Column::optional(
    "pin",
    &["pin", "ПИН*", "*(ПИН)", "ИНН*", "ЖИН*", "Персональный*номер*", "Жеке*номер*", "Personal*number*"],
);
pub const PHONE: Column<'static> = Column::optional(
    "phone",
    &[
        "Телефон*",
        "Тел.",
        "Номер телефона",
        "* телефон",
        "* тел.",
        "Моб*",
        "Сотовый*",
        "Phone*",
        "* phone",
        "Telephone",
        "Mobile*",
    ],
);
pub const ROLE: Column<'static> = Column::optional(
    "role",
    &[
        "Должность в *комиссии",
        "Должность в *УИК*",
        "Должность в составе*",
        "Статус в *комиссии",
        "Статус в *УИК*",
        "*комиссиядагы кызмат*",
        "ШУКтагы кызмат*",
        "Роль",
        "Роль в *",
        "Role",
        "Role in *",
        "Position in *commission",
        "Ролу",
    ],
);
/// Headings that mean a member's role if the table has no other column for it, and otherwise the person's day job.
pub const POSITION: Column<'static> = Column::optional("role", &["Должность", "Кызматы", "Кызмат орду", "Position"]);
pub const UNIT: Column<'static> = Column::optional("unit", &["Пункт", "Бирдик", "Единица", "Unit"]);
/// The constituency whose ballots a row counts, in Kyrgyz, Russian and English. A plain "constituency" is the one in
/// which the station lies.
pub const BALLOT_CONSTITUENCY: Column<'static> =
    Column::optional("ballot-constituency", &["Бюллетендин округу", "Округ бюллетеня", "Ballot constituency"]);
pub const AGAINST_ALL: Column<'static> = Column::optional(
    "against-all",
    &["Баарына каршы", "Против всех", "Against all", "*против всех*", "*against all*", "Бардык*каршы"],
);
pub const INVALID: Column<'static> = Column::optional(
    "invalid",
    &[
        "Жараксыз",
        "Жараксыз бюллетендер",
        "Недействительные",
        "Недействительных",
        "Недействительные бюллетени",
        "Invalid",
        "Invalid papers",
        "Invalid ballots",
        "Число недействительных*",
        "Количество недействительных*",
        "Жараксыз*саны",
    ],
);
